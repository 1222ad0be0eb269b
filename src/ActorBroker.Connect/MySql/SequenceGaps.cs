using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Finds the transactions that a MariaDB replica applied without logging them. MySQL counts those as purged.</summary>
/// <remarks>A domain's numbers also jump for harmless reasons, such as a transaction that changes nothing on the replica. But only a
/// restart turns logging off or on, so a jump counts only if the domain's previous transaction is from before the server's start.</remarks>
internal sealed class SequenceGaps(MySqlCapture capture)
{
    private const string AllDomains = "*";

    /// <summary>The server's ID and start time.</summary>
    private static readonly StateEntry<string?> Start = new("server start", StateFormat.Text);

    /// <summary>The domains that have had a transaction since that start, or all if the connector is younger.</summary>
    private static readonly StateEntry<string[]> Unbroken = new("unbroken domains", StateFormat.ListOf(','));

    /// <summary>The GTIDs that the binlog may lack, because the first snapshot or a stored loss covers them.</summary>
    private static readonly StateEntry<MariaDbGtidSet?> Covered =
        new("covered gaps", StateFormat.Optional(text => new MariaDbGtidSet(text), gtids => $"{gtids}"));
    private readonly BinlogProgress _progress = capture.Progress;

    /// <summary>Null if no jump counts.</summary>
    private HashSet<string>? _unbroken;
    private long _startedAt;
    private bool _isFileSinceStart;

    /// <summary>Also finds a gap that no transaction has followed yet.</summary>
    public async Task StartAsync(CancellationToken ct)
    {
        var row = (await capture.Database.QueryAsync("""
            SELECT UNIX_TIMESTAMP() - CAST(VARIABLE_VALUE AS SIGNED), @@global.gtid_binlog_state
            FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'UPTIME'
            """, ct))[0];
        var (start, applied, logged) = ($"{capture.Server.Id} {row[0]}", capture.Server.Applied, new MariaDbGtidSet(row[1]!));
        _startedAt = MySqlDatabase.NumberOf(row[0]);
        if (_progress[Start] is null)
        {
            (_progress[Unbroken], _progress[Covered]) = ([AllDomains], applied.Last.Count == 0 ? null : applied);
        }
        else if (_progress[Start] != start)
        {
            // Filters make the numbers jump across any restart, so there a jump counts only if logging may have been off.
            var counts = !capture.Server.FiltersReplication || capture.Restarts.HasUncheckedRun;
            if (counts) _progress[Unbroken] = [];
            else if (_progress.Has(Unbroken)) _progress[Unbroken] = [AllDomains];
            foreach (var gtid in applied.Last.Where(gtid => counts && !logged.Contains(gtid))) Require(gtid);
        }

        _progress[Start] = start;
        _unbroken = _progress[Unbroken] is [AllDomains] ? null : [.. _progress[Unbroken]];
    }

    /// <summary>A server that does not log what it applies can replicate for a while between two checks.</summary>
    public void Check(ServerInfo now)
    {
        foreach (var gtid in now.Applied.Last.Where(_ => !now.LogsApplied && _progress.Gtids is not null)) Require(gtid);
    }

    public void BeginFile(long createdAt) => _isFileSinceStart = createdAt >= _startedAt;

    public void Check(Gtid next)
    {
        if (_unbroken?.GetAlternateLookup<ReadOnlySpan<char>>().Contains(next.Domain) != false) return;
        if (next.Number > 1) Require(next with { Number = next.Number - 1 });
        if (_isFileSinceStart && _unbroken.Add($"{next.Domain}")) _progress[Unbroken] = [.. _unbroken];
    }

    private void Require(Gtid gtid)
    {
        var covered = _progress[Covered] ?? new("");
        if (_progress.Gtids!.Contains(gtid) || covered.Contains(gtid)) return;
        covered.Add(gtid);
        _progress[Covered] = covered;
        capture.RaiseGap(
            LossCause.Gap, $"the binlog lacks the transactions up to {gtid}, as when a replica has run without log_slave_updates");
    }
}
