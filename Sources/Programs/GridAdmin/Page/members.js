// What the members were over time, told by what happened to them.

const eventStates = {
  joined: "alive", refuted: "alive", returned: "alive", replaced: "alive", renewed: "alive", suspected: "suspected", died: "dead", left: "left"
};
const eventWords = {
  joined: "joined", refuted: "refuted a suspicion", returned: "rejoined", replaced: "restarted", renewed: "has a later epoch", suspected: "is suspected",
  died: "was declared dead", left: "left", updated: "changed its address, zone or weight", contested: "has a name conflict with another process"
};
const reasonWords = {
  silent: "no reply", refused: "connection refused", deaf: "asymmetric partition (it sends but does not receive)",
  cut_off: "this node is isolated", reported: "reported by other members"
};
const longestSpan = 3600000;

// The stretches of time in which a member was in one state.
function stretches(member, cluster, from) {
  const events = cluster.events.filter(function (event) { return event.member === member.name && eventStates[event.event]; });
  // Before the first event a member was what the event implies: nothing, if it joined.
  const first = events.length > 0 ? events[0].event : "";
  const before = { joined: null, refuted: "suspected", returned: "dead" };
  let state = first in before ? before[first] : events.length > 0 ? "alive" : member.state;
  let start = from;
  const found = [];
  for (const event of events) {
    const at = Math.max(event.at_ms, from);
    if (state && at > start) found.push({ state: state, from: start, to: at });
    state = eventStates[event.event];
    start = at;
  }
  found.push({ state: state, from: start, to: cluster.now_ms });
  return found;
}

function showTimeline(cluster) {
  const from = Math.max(cluster.started_at_ms, cluster.now_ms - longestSpan);
  const length = Math.max(1, cluster.now_ms - from);
  say("span", "in the last " + seconds(Math.max(1, length / 1000)));
  byID("lanes").replaceChildren(...cluster.members.map(function (member) {
    const track = element("div", { className: "track" });
    for (const part of stretches(member, cluster, from)) {
      track.append(element("i", {
        className: part.state, title: part.state + " from " + clock(part.from) + " to " + clock(part.to),
        style: { left: (part.from - from) / length * 100 + "%", width: (part.to - part.from) / length * 100 + "%" }
      }));
    }
    return element("div", { className: "lane" },
      element("b", { title: member.address }, member.name), track,
      element("span", { className: "state " + member.state }, member.is_on_trial ? "quarantined" : member.state));
  }));
}

function showEvents(cluster) {
  const events = cluster.events.slice(-60).reverse().map(function (event) {
    const reason = event.reason ? ": " + (reasonWords[event.reason] || event.reason) : "";
    return element("li", {}, element("time", {}, clock(event.at_ms)), element("b", {}, event.member),
      element("span", {}, (eventWords[event.event] || event.event) + reason));
  });
  byID("events").replaceChildren(...(events.length > 0 ? events : [element("li", {}, "No events yet.")]));
}
