using System.Runtime.CompilerServices;
using Npgsql.Replication;

namespace ActorBroker.Connect.Postgres;

/// <summary>A place in the log means the same changes only on the same server, and on a timeline that has branched off behind it.</summary>
internal static class ServerHistory
{
    /// <summary>Of the position that has system identifier and timeline.</summary>
    public const string Name = "server";

    /// <param name="known">What this has returned before; null: nothing.</param>
    /// <returns>What the server is now; null: its history does not have all that was read.</returns>
    public static async Task<string?> FollowAsync(string address, string? known, ChangePosition? next, CancellationToken ct)
    {
        await using var replication = new LogicalReplicationConnection(address);
        await replication.Open(ct);
        var server = await replication.IdentifySystem(ct);
        var now = $"{server.SystemId}/{server.Timeline}";
        if (known == now || known?.Split('/') is not [var system, var timeline] || next is not { } position) return now;
        if (system != server.SystemId || server.Timeline == 1) return null;

        // Each line: an earlier timeline, where it was left, and why.
        var history = (string)(await ReadSingleRow(replication, $"TIMELINE_HISTORY {server.Timeline}", ct))[1];
        return history.Split('\n').Any(line => line.Split('\t') is [var left, var place, ..] && left == timeline && ChangePosition.Lsn(place) >= position.Commit) ? now : null;
    }

    /// <summary>What <see cref="ReplicationConnection.TimelineHistory"/> of Npgsql 10 calls before it fails: it takes for bytes what servers send as text.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Task<object[]> ReadSingleRow(ReplicationConnection connection, string command, CancellationToken ct);
}
