using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Finds the record whose output or state is too large for a topic. The failed commit covered many records, so they are
/// reprocessed and committed one at a time.</summary>
/// <remarks>Owner: the <see cref="TaskCommitter"/>.</remarks>
internal sealed class OversizeSearch
{
    private (StreamTask Task, InputRecord Record)? _last;

    /// <summary>The number of records processed since the last commit.</summary>
    private int _processed;

    /// <summary>The number of records that remain to be committed one at a time.</summary>
    private int _suspects;

    /// <summary>Whether a suspect record was processed, which must be committed immediately.</summary>
    public bool HasSuspect => _suspects > 0 && _processed > 0;

    public void Processed(StreamTask task, in InputRecord record)
    {
        _processed++;
        if (_suspects > 0)
        {
            _last = (task, record);
        }
    }

    public void Committed()
    {
        _suspects = Math.Max(0, _suspects - _processed);
        (_processed, _last) = (0, null);
    }

    /// <summary>Called when the worker has rewound to the last commit.</summary>
    public void Rewound() => (_processed, _last) = (0, null);

    /// <summary>Handles a failed commit.</summary>
    /// <returns>Whether the cause was an oversized record, so that the worker should rewind and retry.</returns>
    public bool TryHandle(BrokerException failure)
    {
        if (FindTooLarge(failure) is not { } tooLarge || _processed == 0)
        {
            return false;
        }

        if (_last is var (task, record) && _processed == 1)
        {
            task.Reject(record, tooLarge);
            _suspects = 0;
        }
        else
        {
            _suspects = _processed;
        }

        return true;
    }

    private static BrokerException? FindTooLarge(Exception? failure) => failure switch
    {
        null => null,
        BrokerException { Error: SessionError.BatchTooLarge } found => found,
        _ => FindTooLarge(failure.InnerException),
    };
}
