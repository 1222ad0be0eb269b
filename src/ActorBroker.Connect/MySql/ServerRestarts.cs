using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;
using MySqlConnector;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.MySql;

/// <summary>Looks for changes that the binlog has missed since the connector last checked the server.</summary>
/// <remarks>A restore takes a restart, and a time without <c>log_bin</c> or with a binlog filter takes two. None of them shows in the
/// GTIDs.</remarks>
internal sealed class ServerRestarts(MySqlCapture capture)
{
    private static readonly StateEntry<LastCheck?> Stored = new("last check", StateJson.Of<LastCheck>());

    /// <summary>Upgrades and crash loops start a server several times, faster than a connector retries.</summary>
    private const int UnseenSecondsMax = 60;
    private readonly BinlogProgress _progress = capture.Progress;
    private LastCheck? _last;

    /// <summary>Whether the server may have run with other settings than those that the connector has accepted.</summary>
    public bool HasUncheckedRun { get; private set; }

    public async Task StartAsync(CancellationToken ct)
    {
        // MySQL has no statement that gives the time and the uptime together.
        const string Now = "SELECT UNIX_TIMESTAMP()";
        var (early, uptime, late) = (await ReadAsync(Now), await ReadAsync("SHOW GLOBAL STATUS LIKE 'Uptime'"), await ReadAsync(Now));
        _last = new(capture.Server.Id, early - uptime, late - uptime, capture.Server.LogsApplied);
        var before = _progress[Stored];
        if (before?.Server == _last.Server && before.StartMax >= _last.StartMin && _last.StartMax >= before.StartMin) return;

        // Each server has its own CREATE_TIME, which an upgrade renews, and in MariaDB even a change of the files' owner.
        capture.KnownTables.TouchAll();
        if (before?.Server == _last.Server) await ExamineAsync(before, ct);

        async Task<long> ReadAsync(string sql) => NumberOf((await capture.Database.QueryAsync(sql, ct))[0][^1]);
    }

    /// <summary>Records that the server has passed the checks while it wrote its present file.</summary>
    public async Task RecordAsync(CancellationToken ct)
    {
        var file = (await capture.Server.EndAsync(capture.Database, ct)).File;
        if (_last is null || file == _last.File) return;
        await using var binlog = capture.NewConnection();
        _last = _last with { File = file, CreatedAt = (await binlog.ReadAtAsync(new(file, 4), ct)).Seconds };
        _progress[Stored] = _last;
    }

    private static string TimeOf(long seconds) => $"{DateTimeOffset.FromUnixTimeSeconds(seconds):u}";

    private async Task ExamineAsync(LastCheck before, CancellationToken ct)
    {
        var known = new BinlogPlace(before.File, 4) is var seen && seen.IsBefore(_progress.Reached) ? _progress.Reached : seen;
        var files = await ServerInfo.FileEndsAsync(capture.Database, ct);
        var oldest = files[0] with { Offset = 4 };
        var isPurged = known.IsBefore(oldest);
        var runs = await ServerRun.ReadAllAsync(capture, isPurged ? oldest : known, files[^1].File, _last!.StartMax, ct);

        // A server purges expired files when it starts, and then the file of that start follows the known one.
        if (isPurged && !(oldest.IsInFileAfter(known) && runs is [{ IsWhole: true }, ..]))
        {
            Raise(LossCause.Restore, $"the server was restarted, and has purged the files from {known.File} on that would show a restore");
        }
        else if (!isPurged && known.File == before.File && runs is [var first, ..] && first.CreatedAt != before.CreatedAt)
        {
            Raise(LossCause.Restore, $"the server has created another {known.File}, as it does after a restore");
        }

        HasUncheckedRun = !before.LogsApplied;
        for (var i = 1; i < runs.Count; i++)
        {
            var (run, nextStart) = (runs[i - 1], runs[i].CreatedAt);
            if (run.StoppedAt is { } stop) await CheckDowntimeAsync(stop, nextStart, ct);
            if (run.IsWhole && (isPurged || i > 1)) CheckUnseen(run, run.StoppedAt ?? nextStart);
        }
    }

    /// <summary>The binlog does not record its filters, but a database of which it has rows was not filtered.</summary>
    private void CheckUnseen(ServerRun run, long end)
    {
        HasUncheckedRun = true;
        if (end - run.CreatedAt <= UnseenSecondsMax) return;
        var names = capture.Server.IgnoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        capture.RaiseGap(
            LossCause.Unseen,
            $"the server ran from {TimeOf(run.CreatedAt)} to {TimeOf(end)} without the connector, and logged no change of that database "
            + "(either there was none, or a binlog filter left it out)",
            table => !run.Databases.Contains(table.Database, names));
    }

    /// <summary>InnoDB's statistics are the only lasting record of when a table was written.</summary>
    private async Task CheckDowntimeAsync(long stop, long start, CancellationToken ct)
    {
        try
        {
            var written = await capture.Database.QueryAsync("""
                SELECT DISTINCT database_name FROM mysql.innodb_table_stats
                WHERE UNIX_TIMESTAMP(last_update) > ? AND UNIX_TIMESTAMP(last_update) < ?
                """, ct, stop, start);
            if (!written.Select(row => row[0]).Intersect(capture.Defined.Select(name => name.Database)).Any()) return;
            Raise(LossCause.Unlogged,
                $"the server ran without log_bin between {TimeOf(stop)} and {TimeOf(start)}, as InnoDB's statistics show");
        }
        catch (MySqlException denied) when (denied.ErrorCode is MySqlErrorCode.TableAccessDenied or MySqlErrorCode.ColumnAccessDenied
            or MySqlErrorCode.DatabaseAccessDenied or MySqlErrorCode.NoSuchTable)
        {
            // The privilege is optional, because existing accounts lack it.
        }
    }

    private void Raise(LossCause cause, string because) => capture.RaiseGap(cause, because);

    /// <param name="StartMin">With <paramref name="StartMax"/>, encloses the Unix time of the server's start.</param>
    /// <param name="CreatedAt">Tells <paramref name="File"/> from a later one of its name.</param>
    private sealed record LastCheck(string Server, long StartMin, long StartMax, bool LogsApplied, string File = "", long CreatedAt = 0);
}
