// Figures of the cluster and of this node, and how they have changed while the page is open.

const samples = [];
const sampleCount = 150;
let formerLoad = null;

// Gives each member its rate of requests, and keeps what all have done since the former report.
function remember(load) {
  const former = new Map((formerLoad?.members || []).map(function (member) { return [member.name, member]; }));
  const sample = { hits: 0, reads: 0, rate: 0, errors: 0, evictions: 0, durations: [] };
  for (const member of load.members) {
    const before = former.get(member.name);
    // Sums would jump whenever a member restarts or misses a report.
    if (member.status !== "answered" || before?.status !== "answered" || before.epoch !== member.epoch) continue;
    const reads = member.hits + member.misses - before.hits - before.misses;
    const elapsed = Math.max(0.001, (load.now_ms - formerLoad.now_ms) / 1000);
    member.rate = (reads + member.accepted_writes - before.accepted_writes) / elapsed;
    sample.evictions += (member.evictions - before.evictions) / elapsed;
    if (member.command_durations && before.command_durations) {
      sample.errors += (member.command_errors - before.command_errors) / elapsed;
      member.command_durations.forEach(function (count, index) {
        sample.durations[index] = (sample.durations[index] || 0) + count - before.command_durations[index];
      });
    }
    sample.hits += member.hits - before.hits;
    sample.reads += reads;
    sample.rate += member.rate;
  }
  if (formerLoad) samples.push(sample);
  if (samples.length > sampleCount) samples.shift();
  formerLoad = load;
}

function drawLine(id, values, top) {
  const line = byID(id);
  // The newest value is at the right; a page that was just opened does not stretch the few that it has.
  const step = 100 / Math.max(30, values.length - 1);
  const known = values.map(function (value, index) { return [100 - (values.length - 1 - index) * step, value]; })
    .filter(function (point) { return point[1] !== null; });
  line.setAttribute("viewBox", "0 0 100 30");
  line.setAttribute("preserveAspectRatio", "none");
  line.replaceChildren();
  if (known.length < 2) return;
  const points = known.map(function (point) { return point[0].toFixed(2) + " " + (29 - point[1] / top * 28).toFixed(2); });
  const shapes = { area: "M" + known[0][0] + " 30L" + points.join("L") + "L" + known[known.length - 1][0] + " 30Z", curve: "M" + points.join("L") };
  for (const [name, shape] of Object.entries(shapes)) {
    const path = document.createElementNS("http://www.w3.org/2000/svg", "path");
    path.setAttribute("class", name);
    path.setAttribute("d", shape);
    line.append(path);
  }
}

function showNumbers(cluster, stats) {
  const live = cluster.members.filter(function (member) { return member.state === "alive" || member.state === "suspected"; });
  const zones = new Set(live.map(function (member) { return member.zone; }).filter(Boolean));
  figure("live", number(live.length), "of " + number(cluster.members.length));
  byID("live-dots").replaceChildren(...cluster.members.slice(0, 48).map(function (member) {
    return element("i", { className: member.state, title: member.name });
  }));
  say("live-note", (zones.size > 0 ? "in " + zones.size + (zones.size === 1 ? " zone" : " zones") : "no zones configured")
    + ", " + number(stats.clients) + (stats.clients === 1 ? " client" : " clients") + " on this node");
}

// The upper bound of the bucket with the 99th percentile; null without any command.
function highDuration(counts, bounds) {
  let rest = counts.reduce(function (sum, count) { return sum + count; }, 0) * 0.99;
  if (rest === 0) return null;
  return bounds[counts.findIndex(function (count) { return (rest -= count) <= 0; })] ?? Infinity;
}

function showRate(id, name, note) {
  const rates = samples.map(function (sample) { return sample[name]; });
  figure(id, rates.length > 0 ? number(Math.ceil(rates[rates.length - 1])) : "–");
  say(id + "-note", note);
  drawLine(id + "-line", rates, Math.max(1, ...rates));
}

function showLatency(load, scope) {
  const longest = Math.max(...load.duration_bounds_seconds);
  const times = samples.map(function (sample) { return highDuration(sample.durations, load.duration_bounds_seconds); });
  const latest = times[times.length - 1] ?? null;
  figure("latency", latest === null ? "–" : latest > longest ? "> " + seconds(longest) : "≤ " + seconds(latest));
  say("latency-note", "Redis and memcached " + scope);
  const drawn = times.map(function (time) { return time === null ? null : Math.min(time, longest); });
  drawLine("latency-line", drawn, Math.max(0.001, ...drawn));
}

function showSync(sync) {
  if (sync.is_complete || sync.synced_slots < sync.owned_slots) {
    // Rounding must not show a cluster as synced too early.
    figure("settled", Math.floor(sync.synced_slots / Math.max(1, sync.owned_slots) * 100) + " %", "synced");
  } else {
    figure("settled", "–", "not complete");
  }
  fill("settled-bar", sync.synced_slots, sync.owned_slots);
  const share = sync.replicas < sync.replica_count ? sync.replicas + " of " + sync.replica_count : "all its";
  say("settled-note", sync.obstacles[0] || "every key has " + share + " replicas");
}

function hitRatio(figures) {
  return figures.hits + figures.misses > 0 ? percent(figures.hits, figures.hits + figures.misses) : "–";
}

function showTotals(load) {
  const total = load.total;
  const count = load.members.filter(function (member) { return member.status === "answered"; }).length;
  const scope = count < load.members.length ? "on " + count + " of " + load.members.length + " members" : "on all members";
  figure("ratio", hitRatio(total));
  say("ratio-note", number(total.hits + total.misses) + " reads " + scope);
  drawLine("ratio-line", samples.map(function (sample) { return sample.reads > 0 ? sample.hits / sample.reads : null; }), 1);

  showRate("rate", "rate", "reads and writes " + scope);
  showRate("errors", "errors", "timeouts, unavailable owners, no memory");
  showRate("evictions", "evictions", number(total.evictions) + " so far " + scope);
  showLatency(load, scope);
  showSync(load.sync);

  figure("memory", ...bytes(total.memory_used_bytes));
  fill("memory-bar", total.memory_used_bytes, total.memory_limit_bytes);
  say("memory-note", "of " + bytes(total.memory_limit_bytes).join(" ") + " " + scope + ", " + number(total.entries)
    + " entries with replicas");
}

function cell(text) { return element("td", {}, text); }

function showLoads(load) {
  byID("loads").replaceChildren(...load.members.map(function (member) {
    const row = element("tr", {}, cell(member.name), cell(member.zone || "–"));
    if (member.status === "answered") {
      row.append(...[member.rate === undefined ? "–" : number(Math.round(member.rate)), hitRatio(member), number(member.entries),
        bytes(member.memory_used_bytes).join(" "), percent(member.memory_used_bytes, member.memory_limit_bytes)].map(cell));
    } else {
      row.append(element("td", { colSpan: 5, className: "state dead" }, "no reply"));
    }
    return row;
  }));
}

function showRoundTrips(load) {
  const zones = [...new Set(load.members.map(function (member) { return member.zone; }))].sort();
  byID("zones").hidden = zones.length < 2;
  const times = new Map(load.round_trips.map(function (trip) { return [JSON.stringify([trip.from, trip.to]), trip.seconds]; }));
  const title = function (zone) { return zone || "no zone"; };
  byID("zone-names").replaceChildren(...["Zone", ...zones.map(title)].map(function (name) { return element("th", { scope: "col" }, name); }));
  byID("round-trips").replaceChildren(...zones.map(function (from) {
    return element("tr", {}, cell(title(from)), ...zones.map(function (to) { return cell(seconds(times.get(JSON.stringify([from, to])) || 0)); }));
  }));
}

function showSnapshots(cluster) {
  const state = cluster.snapshots;
  byID("snapshots").hidden = !state;
  if (!state) return;
  const sentences = [];
  if (state.restored_id) {
    sentences.push((state.is_restoring ? "Restoring, " + state.restore_percent + " %: " : "Restored ")
      + number(state.restored_entries) + " entries from " + state.restored_id + ".");
  }
  if (state.damaged_objects > 0) sentences.push("Damaged objects skipped: " + number(state.damaged_objects) + ".");
  sentences.push(state.latest_id
    ? "Latest: " + state.latest_id + ", " + seconds(Math.max(1, cluster.now_ms - state.latest_at_ms) / 1000) + " ago."
    : "None saved yet.");
  if (state.is_saving) sentences.push("Saving now.");
  say("snapshot-state", sentences.join(" "));
  byID("snapshot-bar").hidden = !state.is_restoring;
  fill("snapshot-bar", state.restore_percent, 100);
  say("snapshot-problem", state.problem || "");
}

function showReplication(cluster, stats) {
  say("replication-origin", "from " + cluster.node + ", until the peer acknowledges");
  byID("peers").replaceChildren(...stats.replication.map(function (peer) {
    return element("tr", {}, element("td", {}, peer.peer), element("td", {}, seconds(peer.median_lag_seconds)),
      element("td", {}, seconds(peer.high_lag_seconds)), element("td", {}, seconds(peer.greatest_lag_seconds)),
      element("td", {}, number(peer.waiting)));
  }));
  if (stats.replication.length === 0) {
    byID("peers").replaceChildren(element("tr", {}, element("td", { colSpan: 5, className: "quiet" }, "No other members.")));
  }
}

function showHotKeys(stats) {
  const top = Math.max(1, ...stats.hot_keys.map(function (hot) { return hot.share_per_thousand; }));
  const rows = stats.hot_keys.slice(0, 8).map(function (hot) {
    const button = element("button", { type: "button", title: "Look up this key" },
      element("i", { style: { width: hot.share_per_thousand / top * 100 + "%" } }),
      element("span", { className: "mono" }, hot.key),
      percent(hot.share_per_thousand, 1000) + " (" + hot.sampled_reads + " of " + hot.sample_size + ")");
    button.addEventListener("click", function () { lookUp(hot.key, hot.path.split("/").pop()); });
    return element("li", {}, button);
  });
  const none = element("li", { className: "quiet" }, "No hot keys.");
  // Whoever is about to press a key must not lose it.
  if (!byID("hot-keys").contains(document.activeElement)) byID("hot-keys").replaceChildren(...(rows.length > 0 ? rows : [none]));
}
