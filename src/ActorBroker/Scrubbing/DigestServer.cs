using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Repair;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Scrubbing;

/// <summary>Answers <see cref="DigestRequest"/>, in slices and without activating a replica.</summary>
/// <remarks>Owner: <see cref="ScrubberActor"/>. A node asks for one of its segments at a time, and at its scrub's rate. So a new request
/// replaces that node's previous one.</remarks>
internal sealed class DigestServer(ScrubContext node, IActorRef scrubber) : IDisposable
{
    /// <summary>Tells its requests to the partitions from the scrubber's own.</summary>
    private const int RequestPart = 1;

    private readonly Dictionary<int, Job> _jobs = [];
    private long _requests = node.Storage.Clock.GetTimestamp();

    public static bool IsReplyToIt(IReply reply) => reply.Id is (_, RequestPart);

    public void OnRequest(DigestRequest request)
    {
        var name = new TopicPartition(node.Image.Current.Topic(request.TopicId)?.Name ?? "", request.Partition);
        _jobs.GetValueOrDefault(request.Node)?.Check?.Dispose();
        FindSegment(_jobs[request.Node] = new Job(request, name, new RequestId(++_requests, RequestPart)));
    }

    public void OnReply(IReply reply)
    {
        var target = reply as ScrubTarget;
        if (_jobs.Values.FirstOrDefault(each => each.Id == reply.Id) is not { } job)
        {
            target?.Check?.Dispose();
            return;
        }

        job.Check = target?.Check;
        Run(job, () =>
        {
            var end = new Offset(job.Request.End);
            if (target is null || target.ServedFrom > job.Next || target.Committed < end || !node.IsComparable(job.Name)
                || (job.Check ??= new ClosedSegments(node, job.Name).Open(target, job.Next)) is null)
            {
                Respond(job, digest: null);
                return;
            }

            job.Check!.DigestRange = (job.Next, end);
            scrubber.Tell(job, scrubber);
        });
    }

    public void Advance(Job job) => Run(job, () =>
    {
        var check = job.Check!;
        if (check.Advance(ReplicaScrub.SliceBytes))
        {
            scrubber.Tell(job, scrubber);
            return;
        }

        check.Dispose();
        (job.Next, job.Digest) = (check.End, unchecked(job.Digest + check.Digest));
        if (check.Damaged.Count == 0 && job.Next.Value < job.Request.End)
        {
            FindSegment(job);
        }
        else
        {
            Respond(job, check.Damaged.Count == 0 ? job.Digest : null);
        }
    });

    public void Dispose()
    {
        foreach (var job in _jobs.Values)
        {
            job.Check?.Dispose();
        }
    }

    private void FindSegment(Job job)
    {
        if (node.Partitions.FindAny(job.Name) is { IsOffline: false } route && route.TopicId == job.Request.TopicId)
        {
            route.Actor.Tell(new FindScrubTarget(job.Id, job.Next), scrubber);
        }
        else
        {
            Respond(job, digest: null);
        }
    }

    private void Run(Job job, Action step)
    {
        try
        {
            if (_jobs.GetValueOrDefault(job.Request.Node) == job) step();
        }
        catch (LogIOException)
        {
            Respond(job, digest: null);    // this node's own scrub reports the cause
        }
    }

    private void Respond(Job job, long? digest)
    {
        job.Check?.Dispose();
        _jobs.Remove(job.Request.Node);
        node.Peers.Send(job.Request.Node, new DigestResponse(job.Request.TopicId, job.Name.Partition, job.Request.CorrelationId, digest));
    }

    /// <summary>One request. The scrubber sends it to itself for each slice.</summary>
    public sealed class Job(DigestRequest request, TopicPartition name, RequestId id) : IDeadLetterSuppression
    {
        public DigestRequest Request { get; } = request;

        public TopicPartition Name => name;

        public RequestId Id => id;

        public Offset Next { get; set; } = new(request.From);

        public long Digest { get; set; }

        public SegmentCheck? Check { get; set; }
    }
}
