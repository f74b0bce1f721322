// Asks the node again and again, and shows what it answers.

const interval = 2000;
let token = sessionStorage.getItem("gridcache-token") || "";
let cluster = null;
let timer = 0;
let isLoading = false;

class Refused extends Error {}

async function ask(path) {
  const headers = token ? { Authorization: "Bearer " + token } : {};
  const response = await fetch(path, { headers: headers, signal: AbortSignal.timeout(10000) });
  if (response.status === 401) throw new Refused();
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

function status(text, state) {
  say("status", text);
  byID("status").className = "pill " + state;
}

function showHead() {
  document.title = cluster.cluster + " · GridCache";
  say("cluster", cluster.cluster);
  say("origin", "seen from " + cluster.node + " at " + cluster.address + ", version " + cluster.version);
  say("self", cluster.node);
  const troubled = cluster.members.filter(function (member) { return member.state === "suspected" || member.state === "dead"; });
  if (!cluster.is_ready) status("not ready: " + cluster.obstacle, "suspected");
  else if (troubled.length > 0) status(troubled.length + (troubled.length === 1 ? " member" : " members") + " not responding", "dead");
  else status("all members healthy", "alive");
}

// Apart from the rest of the page, which must not wait for a silent member.
async function refreshLoad() {
  if (isLoading) return;
  isLoading = true;
  try {
    const load = await ask("/v1/load");
    remember(load);
    showTotals(load);
    showLoads(load);
    showRoundTrips(load);
    document.body.dataset.loads = load.members.filter(function (member) { return member.status === "answered"; }).length;
    document.body.dataset.samples = samples.length;
  } catch (error) {
    if (!(error instanceof Refused)) document.body.dataset.error = error;
  }
  isLoading = false;
}

async function refresh() {
  clearTimeout(timer);
  refreshLoad();
  try {
    const [report, stats] = await Promise.all([ask("/v1/cluster"), ask("/v1/stats")]);
    cluster = report;
    if (!ring.report || ring.report.ring !== report.ring) ring.report = await ask("/v1/ring");
    ring.zones = Object.fromEntries(report.members.map(function (member) { return [member.name, member.zone]; }));
    byID("login").hidden = true;
    byID("content").hidden = false;
    showHead();
    showNumbers(report, stats);
    showSnapshots(report);
    showTimeline(report);
    showEvents(report);
    showReplication(report, stats);
    showHotKeys(stats);
    showShares(report);
    drawRing();
    document.body.dataset.members = report.members.length;
  } catch (error) {
    if (error instanceof Refused) return askForToken();
    status("node not responding", "dead");
    document.body.dataset.error = error;
  }
  timer = setTimeout(refresh, interval);
}

function askForToken() {
  // A link shows no token.
  byID("links").hidden = true;
  say("login-problem", token ? "Invalid token." : "");
  status("token required", "suspected");
  byID("content").hidden = true;
  byID("login").hidden = false;
  byID("token").focus();
}

// The newest value that an owner holds; versions of equal length are ordered as texts.
function newest(owners) {
  return owners.filter(function (owner) { return owner.holds === "value"; }).reduce(function (best, owner) {
    const later = !best || owner.version.length > best.version.length
      || owner.version.length === best.version.length && owner.version > best.version;
    return later ? owner : best;
  }, null);
}

function ownerRow(owner, best) {
  const notes = [owner.zone && "zone " + owner.zone, owner.state !== "alive" && owner.state].filter(Boolean).join(" · ");
  const holds = { nothing: ["has no value", "missing"], removed: ["deleted or expired", "missing"], unknown: ["no reply", "dead"], value: ["up to date", "alive"] }[owner.holds];
  const isOld = owner.holds === "value" && owner.version !== best.version;
  return element("li", {}, element("i", { className: "dot", style: { background: ringColour(owner.name) } }),
    element("b", {}, owner.name), element("span", { className: "quiet" }, notes),
    element("span", { className: "state " + (isOld ? "suspected" : holds[1]) }, isOld ? "has " + owner.version : holds[0]));
}

function showPlace(key, found) {
  const best = newest(found.owners);
  const facts = [["Key", element("span", { className: "mono" }, key)], ["Slot", number(found.slot)]];
  if (best) {
    facts.push(["Value", number(best.value_bytes) + " bytes"], ["Version", element("span", { className: "mono" }, best.version)],
      ["Expires", best.ttl_seconds === null ? "never" : "in " + seconds(best.ttl_seconds)]);
  } else {
    facts.push(["Value", "none"]);
  }
  const list = element("dl");
  for (const [name, value] of facts) list.append(element("dt", {}, name), element("dd", {}, value));
  const rows = found.owners.map(function (owner) { return ownerRow(owner, best); });
  byID("found").replaceChildren(list, element("ol", { ariaLabel: "Owners, primary first" }, ...rows));
}

// `encoded`: the key as it stands in a path, when it is not text.
async function lookUp(key, encoded) {
  byID("lookup").value = key;
  try {
    const found = await ask("/v1/owners/" + (encoded || encodeURIComponent(key)));
    ring.slot = found.slot;
    showPlace(key, found);
    drawRing();
    document.body.dataset.slot = found.slot;
  } catch (error) {
    if (error instanceof Refused) return askForToken();
    byID("found").replaceChildren(element("p", { className: "problem" }, "Lookup failed: " + error.message));
  }
}

byID("search").addEventListener("submit", function (event) {
  event.preventDefault();
  lookUp(byID("lookup").value);
});
byID("login").addEventListener("submit", function (event) {
  event.preventDefault();
  token = byID("token").value;
  sessionStorage.setItem("gridcache-token", token);
  refresh();
});
for (const button of document.querySelectorAll("[data-colours]")) {
  button.addEventListener("click", function () {
    ring.colours = button.dataset.colours;
    for (const other of document.querySelectorAll("[data-colours]")) other.setAttribute("aria-pressed", other === button);
    drawRing();
    showShares(cluster);
  });
}
document.addEventListener("keydown", function (event) {
  if (event.key !== "/" || event.ctrlKey || event.metaKey || event.target instanceof HTMLInputElement) return;
  event.preventDefault();
  byID("lookup").focus();
});
// Nobody sees a page in the background, so it asks nothing.
document.addEventListener("visibilitychange", function () { if (document.hidden) clearTimeout(timer); else refresh(); });
window.addEventListener("resize", drawRing);
window.matchMedia("(prefers-color-scheme: dark)").addEventListener("change", drawRing);
refresh().then(function () {
  if (location.hash.length > 1) lookUp(decodeURIComponent(location.hash.slice(1)));
});
