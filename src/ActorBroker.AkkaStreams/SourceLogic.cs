using ActorBroker.Client.Consuming;
using ActorBroker.Log;
using Akka.Event;
using Akka.Streams;
using Akka.Streams.Stage;

namespace ActorBroker.Streams;

/// <summary>What the sources of a consumer share: reading, supervision, the end, and the watch for a stream that has stalled.</summary>
internal abstract class SourceLogic<TKey, TValue, TOut> : TimerGraphStageLogic, IOutHandler
{
    protected static readonly TimeSpan WatchInterval = TimeSpan.FromMinutes(1);

    private readonly SourceSetup<TKey, TValue> _setup;
    private readonly Attributes _attributes;
    private ConsumerReader<TKey, TValue>? _reader;
    private ITimer? _watch;

    protected SourceLogic(SourceShape<TOut> shape, SourceSetup<TKey, TValue> setup, SourceControl control, Attributes attributes)
        : base(shape)
    {
        (Out, _setup, Control, _attributes) = (shape.Outlet, setup, control, attributes);
        SetHandler(Out, this);
    }

    protected Outlet<TOut> Out { get; }

    protected SourceControl Control { get; }

    protected ConsumerReader<TKey, TValue> Reader => _reader!;

    /// <summary>What the stream has failed with, or null.</summary>
    protected Exception? Failure { get; private set; }

    public override void PreStart()
    {
        var onNext = GetAsyncCallback<Task<bool>>(next =>
        {
            if (OnNext(next))
            {
                Read();
            }
        });
        _reader = new ConsumerReader<TKey, TValue>(_setup, Control, _attributes.Decider(), onNext, GetAsyncCallback(OnRevoked));
        Control.Stopping.Register(GetAsyncCallback(() => End(null)));
        var watch = GetAsyncCallback(Watch);
        _watch = _setup.Client.Cluster.Clock.CreateTimer(_ => watch(), null, WatchInterval, WatchInterval);
    }

    public abstract void OnPull();

    public void OnDownstreamFinish(Exception cause)
    {
        Failure = cause.AsFailure();
        CancelStage(cause);
    }

    public override void PostStop()
    {
        _watch?.Dispose();
        if (_reader is null)
        {
            Control.End();    // creating the consumer failed
        }
        else
        {
            _reader.End(Failure);
        }
    }

    /// <returns>Whether to read another record.</returns>
    protected abstract bool OnRecord(ReadRecord<TKey, TValue> read);

    /// <summary>Lets the source commit past the record, which may be its partition's last. All earlier ones must be emitted.</summary>
    protected virtual void OnSkipped(SkippedRecord skipped)
    {
        if (_setup.Kind.Commits)
        {
            Track(skipped.Of, skipped.Offset)?.Skip();
        }
    }

    protected virtual void OnRevoked()
    {
    }

    /// <returns>Why the stream has made no progress since the previous call, or null.</returns>
    protected virtual string? FindStall() => Reader.Lease.FindStuckRecord(WatchInterval);

    protected override void OnTimer(object timerKey)
    {
    }

    /// <summary>Reads the available records, for as long as they are wanted.</summary>
    protected void Read()
    {
        var isWanted = true;
        while (isWanted && Reader.TryNext() is { } next)
        {
            isWanted = OnNext(next);
        }
    }

    /// <returns>Null if the source has failed instead.</returns>
    protected Committable<TKey, TValue>? ToCommittable(ReadRecord<TKey, TValue> read) =>
        Track(read.Of, read.Record.Offset) is { } offset ? new(read.Record, offset) : null;

    private CommittableOffset? Track(AssignedPartition of, Offset offset)
    {
        try
        {
            return Reader.Lease.Committer.Track(Reader.Lease, of, offset);
        }
        catch (InvalidOperationException tooMany)
        {
            End(tooMany);
            return null;
        }
    }

    private void Watch()
    {
        var stall = FindStall();
        Control.ReportStall(stall);
        if (stall is not null)
        {
            Reader.Lease.Log.Warning("{0}", stall);
        }
    }

    /// <returns>Whether to read another record.</returns>
    private bool OnNext(Task<bool> next)
    {
        if (next.IsCompletedSuccessfully && next.Result)
        {
            return OnRecord(Reader.Take());
        }

        var failure = next.Exception?.InnerException;
        if (failure is not null && Reader.TrySkip(failure) is { } skipped)
        {
            OnSkipped(skipped);
            return Failure is null;
        }

        End(failure);
        return false;
    }

    private void End(Exception? failure)
    {
        Failure = failure;
        Reader.Lease.EndSource(failure);
        if (failure is null)
        {
            CompleteStage();
        }
        else
        {
            FailStage(failure);
        }
    }
}
