// The ring: who owns which slots, and where a key is among them.

const ring = { report: null, zones: {}, colours: "member", slot: null };

// Those of everybody who is known, so that nobody's colour changes when another one leaves the ring.
function ringNames() {
  return ring.colours === "zone" ? [...new Set(Object.values(ring.zones))].sort() : Object.keys(ring.zones);
}

function ringColour(member) {
  return colour(ringNames(), ring.colours === "zone" ? ring.zones[member] || "" : member);
}

// Neighbouring slots of one colour, because a seam would show between two arcs.
function arcs(copy) {
  const found = [];
  for (const [first, last, owners] of ring.report.sections) {
    const colour = ringColour(ring.report.members[owners[copy]]);
    const previous = found[found.length - 1];
    if (previous && previous.colour === colour) previous.last = last; else found.push({ colour: colour, first: first, last: last });
  }
  return found;
}

function drawRing() {
  const canvas = byID("circle");
  const size = canvas.clientWidth;
  const report = ring.report;
  if (!report || !size) return;
  const scale = window.devicePixelRatio || 1;
  canvas.width = canvas.height = Math.round(size * scale);
  const context = canvas.getContext("2d");
  context.scale(scale, scale);
  context.translate(size / 2, size / 2);

  const angle = function (slot) { return slot / report.slots * 2 * Math.PI - Math.PI / 2; };
  const outer = size / 2 - 12;
  const copies = Math.max(0, ...report.sections.map(function (section) { return section[2].length; }));
  const band = Math.min(24, outer * 0.5 / Math.max(1, copies));
  for (let copy = 0; copy < copies; copy += 1) {
    const width = copy === 0 ? band * 1.3 : band * 0.8;
    const radius = outer - (copy === 0 ? 0 : band * 1.3 + (copy - 1) * band * 0.8 + copy * 3) - width / 2;
    context.lineWidth = width;
    context.globalAlpha = copy === 0 ? 1 : 0.6;
    for (const arc of arcs(copy)) {
      context.strokeStyle = arc.colour;
      context.beginPath();
      context.arc(0, 0, radius, angle(arc.first), angle(arc.last + 1) + 0.001);
      context.stroke();
    }
  }
  context.globalAlpha = 1;
  drawCentre(context, angle, outer, band);
}

function drawCentre(context, angle, outer, band) {
  const style = getComputedStyle(document.documentElement);
  const ink = style.getPropertyValue("--ink");
  context.textAlign = "center";
  context.textBaseline = "middle";
  context.fillStyle = ink;
  context.font = "650 20px system-ui, 'Noto Sans', 'DejaVu Sans', sans-serif";
  context.fillText(ring.slot === null ? number(ring.report.slots) : number(ring.slot), 0, -8);
  context.fillStyle = style.getPropertyValue("--quiet");
  context.font = "13px system-ui, 'Noto Sans', 'DejaVu Sans', sans-serif";
  context.fillText(ring.slot === null ? "slots" : "slot of the key", 0, 13);
  if (ring.slot === null) return;

  const direction = angle(ring.slot + 0.5);
  context.rotate(direction);
  context.fillStyle = context.strokeStyle = ink;
  context.lineWidth = 2.5;
  context.beginPath();
  context.moveTo(outer - band * 3.4, 0);
  context.lineTo(outer + 4, 0);
  context.stroke();
  context.beginPath();
  context.arc(outer + 6, 0, 5, 0, 2 * Math.PI);
  context.fill();
}

function showShares(cluster) {
  const rows = cluster.members.filter(function (member) { return member.owned_slots > 0; });
  byID("shares").replaceChildren(...rows.map(function (member) {
    return element("li", {},
      element("div", { className: "name" },
        element("i", { className: "dot", style: { background: ringColour(member.name) } }),
        element("b", {}, member.name), element("span", {}, percent(member.primary_slots, ring.report.slots))),
      element("p", { className: "quiet" },
        (member.zone ? "zone " + member.zone + " · " : "") + "holds " + percent(member.owned_slots, ring.report.slots)
          + " of all keys"));
  }));
}
