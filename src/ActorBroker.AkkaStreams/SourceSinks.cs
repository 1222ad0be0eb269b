using System.Collections.Concurrent;

namespace ActorBroker.Streams;

/// <summary>The commit sinks behind one source. When their input has ended, each record that they lack was dropped.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="isPartitioned">Whether each partition may have its own sink, so that the end of one says nothing about the others.</param>
internal sealed class SourceSinks(RunningSinks running, bool isPartitioned)
{
    /// <summary>Each sink, and whether it has received an offset of this source.</summary>
    private readonly ConcurrentDictionary<SinkStatus, bool> _sinks = [];
    private volatile bool _hasHadSink;
    private volatile bool _hasHadReceiver;

    public bool HaveEnded => _hasHadSink && Relevant.All(sink => sink.HasInputEnded);

    /// <summary>What the input of a sink has failed with since <see cref="ForgetEnded"/>, or null.</summary>
    public Exception? Failure => Relevant.Select(sink => sink.Failure).FirstOrDefault(failure => failure is not null);

    /// <summary>A sink that only runs in the same stream may belong to another source.</summary>
    private IEnumerable<SinkStatus> Relevant =>
        _sinks.Where(each => each.Value || isPartitioned || !_hasHadReceiver).Select(each => each.Key);

    public void AddReceiver(SinkStatus sink)
    {
        _sinks[sink] = true;
        (_hasHadReceiver, _hasHadSink) = (true, true);
    }

    /// <summary>Call it in a stage that the source's records pass.</summary>
    public void AddOfCurrentStream()
    {
        ForgetEnded();
        foreach (var sink in running.InCurrentStream())
        {
            _sinks.TryAdd(sink, false);
            _hasHadSink = true;
        }
    }

    public void ForgetEnded()
    {
        foreach (var sink in _sinks.Keys.Where(sink => sink.HasInputEnded))
        {
            _sinks.TryRemove(sink, out _);
        }
    }

    public void Refuse(Exception refusal)
    {
        foreach (var sink in Relevant)
        {
            sink.Refuse(refusal);
        }
    }
}
