using Npgsql.Replication.PgOutput.Messages;

namespace ActorBroker.Connect.Postgres;

/// <summary>A transaction, identified across restores: they reuse WAL positions, but not commit times.</summary>
internal readonly record struct CommitMark(ulong Commit, long Ticks);

/// <summary>Notices that a server was restored from a copy of its files, which keeps its identifier, timeline and slot.</summary>
/// <remarks>A slot that is behind the connector sends transactions again. The last of them must be the last that was read.</remarks>
internal sealed class ReplayCheck(WalProgress progress, Slot slot)
{
    /// <summary>While true, the stream must confirm nothing, because the slot's position is the evidence.</summary>
    public bool IsPending { get; private set; } = progress.Last is not null;

    /// <exception cref="LostChangesException">The server has other transactions than those that were read.</exception>
    public async ValueTask CheckAsync(BeginMessage begin, CancellationToken ct)
    {
        var (mark, next) = (MarkOf(begin), progress.Next!.Value);
        if (progress.Last is not { } last || mark.Commit < last.Commit) return;
        if (mark != last && (mark.Commit < next.Commit || (IsPending && (await slot.StartAsync(ct)).Commit <= last.Commit)))
        {
            throw ServerHistory.SetBack(next);
        }

        IsPending = false;
    }

    public static CommitMark MarkOf(BeginMessage begin) => new((ulong)begin.TransactionFinalLsn, begin.TransactionCommitTimestamp.Ticks);
}
