"""Runs cases of ordinary use on real nodes: four of them with two copies, unless a case says otherwise."""

import argparse
import inspect
import time
from pathlib import Path

from Tests.System.cases import (
    access,
    across_keys,
    binary_keys,
    bitmaps,
    churn,
    client_memory,
    clients,
    commands,
    dead_clients,
    departures,
    eviction,
    fields,
    fresh_reads,
    handshakes,
    hot_items,
    hot_keys,
    invalidations,
    large_collections,
    leaderboard,
    listings,
    membership,
    messages,
    notices,
    overload,
    pages,
    pipelines,
    primary_reads,
    readiness,
    reads_after_notices,
    replicas,
    scripts,
    sentinel,
    settings,
    starts,
    suspend,
    transactions,
    transfers,
)
from Tests.System.cases.stage import Stage
from Tests.System.faults.cases import TRANSPORTS
from Tests.System.rig import program
from Tests.System.rig.network import Sandbox
from Tests.System.rig.resp import CheckError

CASES = {
    case.__name__.replace("_", "-"): case
    for case in (
        commands.write_beside_edit,
        commands.expiry_in_pipeline,
        pipelines.pipeline_on_few_keys,
        pipelines.pipeline_with_paused_primary,
        pipelines.pipeline_beside_broadcast_client,
        pipelines.memcached_order_across_keys,
        pipelines.memcached_edits_of_one_key,
        across_keys.unlock_behind_write,
        across_keys.unlock_of_any_kind,
        across_keys.reads_of_moving_keys,
        across_keys.script_over_budget,
        across_keys.push_behind_payload,
        across_keys.racing_msets,
        hot_items.memcached_hot_item,
        invalidations.many_cleared_namespaces,
        invalidations.many_invalidated_tags,
        commands.tag_rights,
        commands.script_clock,
        scripts.script_on_hot_key,
        scripts.script_on_contended_slots,
        scripts.script_on_large_set,
        scripts.script_on_many_keys,
        scripts.script_in_rolling_restart,
        scripts.pipelined_scripts_in_rolling_restart,
        scripts.wide_scripts_in_rolling_restart,
        scripts.script_random_numbers,
        transactions.watch_with_any_command,
        transactions.late_expiry_in_transaction,
        transactions.script_time_order,
        transactions.loaded_script_stays,
        churn.capped_collections,
        churn.churn_without_eviction,
        churn.limiter_memory,
        eviction.locks_on_full_cache,
        eviction.locks_among_lookalikes,
        eviction.locks_through_turnover,
        eviction.burst_with_hash_tag,
        eviction.tag_indexes,
        hot_keys.hot_keys_through_rollout,
        hot_keys.hot_keys_through_crashes,
        hot_keys.hot_keys_of_near_cache,
        access.reloaded_users,
        access.ports_beside_password,
        access.password_in_process_list,
        access.metrics_token,
        access.memcached_database,
        dead_clients.stuck_downloads,
        dead_clients.refused_uploads,
        dead_clients.reset_readers,
        large_collections.large_collections,
        leaderboard.leaderboard,
        bitmaps.bloom_filter,
        overload.many_large_writers,
        overload.many_small_writers,
        overload.many_costly_writers,
        overload.costly_scripts,
        overload.many_large_transactions,
        transfers.transfer_burst,
        transfers.transfers_on_hot_keys,
        transfers.transfers_while_members_change,
        transfers.large_script_is_isolated,
        overload.many_large_uploads,
        overload.many_large_readers,
        overload.late_readers,
        overload.writers_beside_idle_clients,
        overload.bits_after_stall,
        overload.restart_without_eviction,
        departures.send_and_leave,
        departures.leave_behind_backlog,
        departures.leave_while_blocked,
        departures.abandoned_writes,
        departures.leave_in_hiccup,
        pages.large_pages,
        pages.no_huge_pages,
        client_memory.stalled_subscriber,
        client_memory.stuck_subscribers,
        client_memory.stuck_listeners,
        client_memory.hoarding_clients,
        client_memory.long_replies,
        client_memory.many_keys_at_once,
        client_memory.commands_on_large_values,
        client_memory.compressible_values,
        client_memory.many_members,
        client_memory.short_commands_make_large_values,
        client_memory.hot_large_value,
        client_memory.large_values_beside_slow_member,
        client_memory.largest_values,
        client_memory.crowd_of_large_values,
        client_memory.socket_buffers,
        client_memory.long_pipeline,
        handshakes.handshake_storm,
        clients.publish_count,
        clients.clear_by_keys,
        clients.field_expiry,
        fields.large_fields_expire,
        fields.many_fields_expire,
        fields.fields_under_clock_step,
        fields.hash_after_its_fields,
        fields.watch_expiring_field,
        settings.limits_in_order,
        settings.policy_for_all_members,
        settings.reload_keeps_limit,
        settings.delayed_flush,
        clients.sentinel_users,
        clients.first_replies,
        sentinel.sentinel_stickiness,
        sentinel.sentinel_plain_port,
        sentinel.sentinel_handover,
        sentinel.sentinel_late_close,
        sentinel.sentinel_busy_client,
        sentinel.sentinel_frozen_node,
        sentinel.sentinel_behind_proxy,
        sentinel.sentinel_with_tls,
        sentinel.drained_slot_map,
        binary_keys.binary_keys,
        messages.message_order,
        messages.counted_messages,
        messages.counted_before_end,
        messages.mass_expiry,
        messages.unheard_messages,
        messages.messages_over_broken_link,
        messages.messages_for_paused_node,
        messages.messages_from_leaving_node,
        notices.tracking_after_own_write,
        notices.tracking_with_slow_replication,
        notices.events_in_transactions,
        reads_after_notices.read_after_message,
        reads_after_notices.read_after_invalidation,
        reads_after_notices.watch_then_read,
        fresh_reads.sessions_in_rolling_restart,
        primary_reads.default_reads,
        primary_reads.reads_after_join,
        membership.expired_events,
        membership.one_way_cut,
        membership.overlapping_joins,
        starts.first_node_restart,
        starts.ping_while_loading,
        listings.scan_with_old_slot_map,
        listings.random_key_of_small_database,
        readiness.late_network,
        readiness.wrong_addresses,
        readiness.missing_replicas,
        readiness.unfinished_restart,
        membership.leave_together,
        membership.leave_with_large_values,
        suspend.suspended_machine,
        suspend.suspended_vm,
        replicas.large_tag,
        replicas.wait_with_full_owner,
        replicas.wait_with_paused_owner,
        replicas.wait_after_crash,
        replicas.wait_for_lost_write,
        replicas.wait_after_replacement,
        replicas.wait_after_two_crashes,
        replicas.wait_after_leave,
    )
}
# These limit a latency, which other work on the machine would raise.
LATENCY_CASES = (
    "many-fields-expire",
    "leaderboard",
    "large-script-is-isolated",
    "largest-values",
    "one-way-cut",
)
# The cases of these topics apply heavy loads, and take most of the time.
LOAD_TOPICS = (churn, client_memory, eviction, hot_keys, overload, transfers)


def parse_options() -> argparse.Namespace:
    parser = program.bare_parser(__doc__)
    parser.epilog = "cases:\n" + "\n".join(f"  {name:<26} {case.__doc__}" for name, case in CASES.items())
    add = parser.add_argument
    add("cases", nargs="*", metavar="CASE", help="default: all but those of --latency")
    add("--latency", action="store_true", help=f"default to {', '.join(LATENCY_CASES)}, for an idle machine")
    add("--third", type=int, choices=range(3), help="of the heavy loads, only every third, from this one")
    add("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    add("--runs", type=program.positive, default=1, help="of each, with consecutive seeds (default: 1)")
    add("--seed", type=int, default=1, help="varies sizes and choices; 1 gives those stated below (default)")
    add("--transport", choices=TRANSPORTS, help="of one-way-cut and the leaves (default: both)")
    add("--cut-seconds", type=program.positive, default=40, help="of one-way-cut (default: %(default)s)")
    options = parser.parse_args()
    if unknown := set(options.cases) - CASES.keys():
        parser.error(f"no case is named {', '.join(sorted(unknown))}; --help lists them")
    return options


def default_cases(options: argparse.Namespace) -> list[str]:
    names = [name for name in CASES if (name in LATENCY_CASES) == options.latency]
    if options.third is None:
        return names
    loads = [name for name in names if inspect.getmodule(CASES[name]) in LOAD_TOPICS]
    return [name for name in names if name not in loads or name in loads[options.third :: 3]]


def check() -> list[str]:
    options = parse_options()
    sandbox, failed = Sandbox(), []
    for seed in range(options.seed, options.seed + options.runs):
        for name in options.cases or default_cases(options):
            print(title := f"{name} --seed {seed}", flush=True)
            began, stage = time.monotonic(), Stage(sandbox, options, seed)
            try:
                with stage:
                    CASES[name](stage)
            except (CheckError, OSError) as failure:
                stage.report(f"{type(failure).__name__}: {failure}", holds=False)
            print(
                f"    {'FAIL' if stage.findings else 'pass'} ({time.monotonic() - began:.0f} s)", flush=True
            )
            failed += [title] if stage.findings else []
    return failed


if __name__ == "__main__":
    program.run(check)
