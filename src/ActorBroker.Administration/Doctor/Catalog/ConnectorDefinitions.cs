using static ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.Administration.Doctor.Catalog;

/// <summary>The catalogue's checks of connectors and tables.</summary>
internal static class ConnectorDefinitions
{
    public static readonly CheckDefinition ConnectorFailing = new(
        "connector-failing", Problem, "connectors.md#guarantees-and-failures",
        "A connector or a table's writer fails, so its copy falls behind. Nothing is lost while its source keeps the changes.",
        """
        Fix the cause, and the connector continues by itself. If it has lost its position in the source, run the command that the error
        names. `actorbroker connect status NAME` shows the error.
        """)
    { Alerts = ["ConnectorStuck"] };

    public static readonly CheckDefinition ConnectorStalled = new(
        "connector-stalled", Warning, "connectors.md#guarantees-and-failures",
        """
        A connector or a table's writer has pending input, but has written nothing for a minute. Nothing is lost while its source keeps
        the changes.
        """,
        """
        `actorbroker connect status NAME` shows its lag, and the lock or transaction that it waits for: let that finish, or end it.
        If it names none, look for an overload in its source and its target.
        """);

    public static readonly CheckDefinition ConnectorUnassigned = new(
        "connector-unassigned", Warning, "connectors.md#workers",
        """
        No worker runs a connector or a table's writer, so its copy falls behind. Nothing is lost while its source keeps the changes.
        """,
        """
        Unless the connector has just been changed, start a worker: set `actorbroker.connect.enabled` on a node, or run `actorbroker-node
        connect`.
        """);

    public static readonly CheckDefinition ConnectorAlarm = new(
        "connector-alarm", Warning, "connectors.md#known-losses",
        """
        A connector's copy or a table may differ from its source, or the source is at risk. `actorbroker connect status NAME` says which
        case it is.
        """,
        """
        For a known loss of a source, fix the cause, and read the table again with `actorbroker connect snapshot NAME TABLE`. If
        `actorbroker connect verify NAME` finds no difference, end the alarm with `actorbroker connect accept NAME`.

        For a replication slot that holds back too much, get the connector running before the database drops the slot.

        For a table's cells that did not fit, read the column `_errors`, and produce those rows again. That alarm ends with the last
        such row, or after a day.

        For a table with a known loss or a changed layout, `actorbroker connect offsets NAME --reset` rebuilds it from what the topic
        still has, unless that loses rows. `actorbroker connect accept NAME` keeps it as it is, and ends the alarm about a loss.
        """)
    { Alerts = ["ConnectorAlarm"] };

    public static readonly CheckDefinition SinkFillsDisk = new(
        "sink-fills-disk", Warning, "connectors/sinks.md#failures",
        """
        Retention and compaction wait for a sink that is paused, failing or behind. The records that it has not read take half as much
        as a disk has free, or that disk is nearly full. Nothing is lost, but a full disk refuses producers.
        """,
        """
        Let the sink catch up: `actorbroker connect resume NAME` if it is paused, and otherwise `actorbroker connect status NAME` shows
        what stops it. If you no longer need its copy, run `actorbroker connect delete NAME`. The space returns with the next retention
        check, within five minutes.
        """);

    public static readonly CheckDefinition[] All =
    [
        ConnectorFailing, ConnectorStalled, ConnectorUnassigned, ConnectorAlarm, SinkFillsDisk,
    ];
}
