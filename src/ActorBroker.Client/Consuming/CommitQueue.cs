using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>The generation and member ID that a commit is sent with.</summary>
internal sealed record GroupIdentity(int Generation, string MemberId)
{
    public static readonly GroupIdentity None = new(-1, "");
}

/// <summary>Sends commits one after the other, so that an older one never overtakes a newer one. The offsets of a deleted
/// topic are dropped, as the broker drops those that it has stored.</summary>
/// <remarks>Runs inside the <c>ConsumerEngineActor</c>, as do its callbacks.</remarks>
internal sealed class CommitQueue(
    ClusterAccess cluster, ConsumerSettings settings, ConsumerSharedState shared, IActorRef self, CancellationToken ended)
{
    private const int RetriesMax = 100;
    private readonly Queue<Job> _jobs = new();
    private Job? _sent;
    private int _retries;

    public bool IsIdle => _sent is null;

    /// <param name="offsets">If empty, <paramref name="done"/> is called once all earlier commits have completed.</param>
    /// <param name="done">Called with the error, or null on success.</param>
    public void Add(ImmutableArray<GroupOffset> offsets, Action<BrokerException?> done)
    {
        _jobs.Enqueue(new Job(offsets, done));
        SendNext();
    }

    /// <summary>Commits the positions that have changed.</summary>
    /// <param name="includesUnchanged">Also commits positions that equal the last committed offset.</param>
    /// <param name="done">Called with the error, or null on success.</param>
    public void AddPositions(IEnumerable<AssignedPartition> partitions, bool includesUnchanged, Action<BrokerException?> done)
    {
        ImmutableArray<(AssignedPartition Of, Offset Position)> moved = [.. partitions
            .Where(partition => partition.Position is { } position && (includesUnchanged || position != partition.Committed))
            .Select(partition => (partition, partition.Position!.Value))];
        Add([.. moved.Select(one => one.Of.ToCommit(one.Position))], error =>
        {
            foreach (var (partition, position) in error is null ? moved : [])
            {
                partition.Committed = position;
            }

            done(error);
        });
    }

    /// <summary>Whether the commit in flight may be retried.</summary>
    public bool MayRetry => _retries < RetriesMax;

    /// <summary>Retries the commit in flight with the member's current epoch.</summary>
    public void Retry()
    {
        _retries++;
        if (_sent is { } job)
        {
            Send(job);
        }
    }

    /// <summary>Completes the commit in flight, and sends the next.</summary>
    public void OnDone(CommitDone done)
    {
        var job = _sent;
        Check.That(job is not null);
        _sent = null;
        job.Done(done.Error);
        SendNext();
    }

    /// <summary>Fails the commit in flight and all queued ones.</summary>
    public void End(BrokerException error)
    {
        Job[] open = [.. _sent is null ? _jobs : _jobs.Prepend(_sent)];
        _jobs.Clear();
        _sent = null;
        foreach (var job in open)
        {
            job.Done(error);
        }
    }

    private void SendNext()
    {
        while (_sent is null && !ended.IsCancellationRequested && _jobs.TryDequeue(out var job))
        {
            if (job.Offsets.IsEmpty)
            {
                job.Done(null);
            }
            else
            {
                (_sent, _retries) = (job, 0);
                Send(job);
            }
        }
    }

    private void Send(Job job) => SendAsync(job.Offsets, shared.Member)
        .PipeTo(self, self, refusal => new CommitDone(refusal), error => new CommitDone(AsBrokerError(error)));

    /// <returns>The first refusal, or null.</returns>
    private async Task<GroupException?> SendAsync(ImmutableArray<GroupOffset> all, GroupIdentity member)
    {
        var offsets = all.OfCurrentTopics(cluster.View);
        if (offsets.IsEmpty)
        {
            return null;
        }

        var request = new CommitGroupOffsets(
            settings.GroupId, member.Generation, member.MemberId, member.Generation < 0 ? "" : settings.InstanceId, offsets);
        var reply = await cluster.AskAnyAsync<GroupOffsetsCommitted>(request, cluster.Settings.RequestTimeout, ended).ConfigureAwait(false);
        if (await offsets.FindRefusedAsync(index => reply.Outcomes[index], cluster, ended).ConfigureAwait(false) is not { } refused)
        {
            return null;
        }

        var (offset, error) = (offsets[refused], reply.Outcomes[refused]);
        return new GroupException(
            error, $"Group {settings.GroupId} rejected offset {offset.Offset} of {offset.Partition}: {SessionErrors.ForConsumer(error)}.");
    }

    private static BrokerException AsBrokerError(Exception error) => error as BrokerException
        ?? new BrokerException(SessionError.None, false, $"The commit failed: {error.Message}", error);

    private sealed record Job(ImmutableArray<GroupOffset> Offsets, Action<BrokerException?> Done);
}

/// <summary>The commit in flight has completed.</summary>
internal sealed record CommitDone(BrokerException? Error) : IDeadLetterSuppression;
