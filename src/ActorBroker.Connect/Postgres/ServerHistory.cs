using System.Text;
using Npgsql.Replication;

namespace ActorBroker.Connect.Postgres;

/// <summary>Detects a changed server history. An LSN identifies the same changes only on the same server, and on timelines that branched
/// off after it.</summary>
internal static class ServerHistory
{
    /// <summary>The system identifier and the timeline.</summary>
    public static readonly StateEntry<string?> Entry = new("server", StateFormat.Text);

    public static LostChangesException SetBack(ChangePosition next) => new($"the server lacks changes before {next} that were read: "
        + "it is a different server, was restored to an earlier state, or was a standby that lagged");

    /// <param name="known">The previous result; null on the first call.</param>
    /// <returns>The server's current identity; null if its history lacks changes that were read.</returns>
    public static async Task<string?> FollowAsync(string address, string? known, ChangePosition? next, CancellationToken ct)
    {
        await using var replication = new LogicalReplicationConnection(address);
        await replication.Open(ct);
        var server = await replication.IdentifySystem(ct);
        var now = $"{server.SystemId}/{server.Timeline}";
        if (known == now || known?.Split('/') is not [var system, var timeline] || next is not { } position) return now;
        if (system != server.SystemId || server.Timeline == 1) return null;

        // Each line holds a parent timeline, the LSN of the switch, and the reason.
        var history = Encoding.UTF8.GetString((await replication.TimelineHistory(server.Timeline, ct)).Content);
        return history.Split('\n').Any(
            line => line.Split('\t') is [var left, var switchLsn, ..] && left == timeline
                && ChangePosition.Lsn(switchLsn) >= position.Commit) ? now : null;
    }
}
