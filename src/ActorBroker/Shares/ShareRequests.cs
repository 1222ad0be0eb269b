using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>The open requests of a share partition. Each one arrives, then waits for records, then waits for a write of the share
/// state.</summary>
/// <remarks>Every response that reflects the state waits for a write, even if it only acquires. The write proves that no other leader has
/// claimed the partition, so a deposed leader cannot deliver a record that was acknowledged elsewhere.</remarks>
internal sealed class ShareRequests(IActorRef self)
{
    private readonly List<Request> _arrived = [];
    private readonly List<Request> _acquiring = [];
    private readonly Dictionary<(IActorRef Client, RequestId Id), Request> _open = [];
    private List<Request> _unwritten = [];
    private List<Request> _writing = [];

    public int Count => _open.Count;

    public bool HasArrivals => _arrived.Count > 0;

    public bool IsAcquiring => _acquiring.Count > 0;

    public bool NeedsWrite => _unwritten.Count > 0;

    public void Add(ServeShare command, IActorRef client) => _arrived.Add(_open[(client, command.Id)] = new Request(command, client));

    public void StopAcquiring(RequestId id, IActorRef client)
    {
        if (_open.TryGetValue((client, id), out var request))
        {
            // A request that has just arrived still gets its one attempt.
            request.IsOverdue = true;
            if (_acquiring.Remove(request))
            {
                EndAcquiring(request);
            }
        }
    }

    public void Acknowledge(LockWindow window, long now)
    {
        foreach (var request in _arrived)
        {
            var command = request.Command;
            if (command.BacksOff)
            {
                window.BackOffFor(command.Member);
            }

            if (window.Acknowledge(command.Member, command.Acknowledged.AsSpan(), now) is { } error)
            {
                request.Reply = request.Reply with { AcknowledgeError = error };
            }

            if (command.ReleasesRest)
            {
                _acquiring.FindAll(other => other.Command.Member == command.Member).ForEach(other => other.Command.Budget!.Close());
                window.ReleaseAll(command.Member, now);
            }

            if (command.ReleasesRest || !command.Acknowledged.IsEmpty)
            {
                AwaitWrite(request);
            }

            if (command.Budget is null)
            {
                EndAcquiring(request);
            }
            else
            {
                _acquiring.Add(request);
            }
        }

        _arrived.Clear();
    }

    /// <summary>Serves the waiting fetches in their order of arrival.</summary>
    /// <returns>The offset at which the log must be read for more, or null.</returns>
    public long? Acquire(RecordAcquirer acquirer, long now)
    {
        if (_acquiring.Count == 0)
        {
            return null;
        }

        var hasRecords = acquirer.HasRecords();
        _acquiring.RemoveAll(request =>
        {
            var (command, isDone) = (request.Command, hasRecords || request.IsOverdue);
            if (hasRecords && acquirer.Acquire(command.Member, command.Budget!, now, command.Fetchers) is var (batches, ranges))
            {
                request.Reply = request.Reply with { Batches = batches, Acquired = ranges };
                AwaitWrite(request);
                hasRecords = acquirer.HasRecords();
            }

            if (isDone)
            {
                EndAcquiring(request);
            }

            return isDone;
        });
        return acquirer.Wanted;
    }

    /// <summary>Ends the waiting fetches with an error. The state stays, so their acknowledgements still count.</summary>
    public void FailFetches(ShareError error)
    {
        foreach (var request in _acquiring)
        {
            request.Reply = request.Reply with { Error = error };
            EndAcquiring(request);
        }

        _acquiring.Clear();
    }

    public void OnWriting() => (_writing, _unwritten) = (_unwritten, _writing);

    public void OnWritten()
    {
        foreach (var request in _writing)
        {
            request.Writes--;
            RespondIfDone(request);
        }

        _writing.Clear();
    }

    /// <summary>The state is lost. Acknowledgements that were already stored keep their outcome.</summary>
    /// <param name="retriesFetches">Requests that only fetch start again, and do not fail.</param>
    public void Fail(ShareError error, bool retriesFetches)
    {
        Request[] requests = [.. _open.Values];
        var arrived = _arrived.ToHashSet();
        _open.Clear();
        Array.ForEach([_arrived, _acquiring, _unwritten, _writing], list => list.Clear());
        foreach (var request in requests)
        {
            var (command, isOutcomeUnknown) = (request.Command, request.Writes > 0 || arrived.Contains(request));
            request.Reply.Batches?.Dispose();
            if (retriesFetches && command is { Acknowledged.IsEmpty: true, Budget: not null })
            {
                Add(command, request.Client);
                _arrived[^1].IsOverdue = request.IsOverdue;
                continue;
            }

            var outcome = isOutcomeUnknown && !command.Acknowledged.IsEmpty ? error : request.Reply.AcknowledgeError;
            request.Client.Tell(new ShareServed(command.Id) { Error = error, AcknowledgeError = outcome }, self);
        }
    }

    private void AwaitWrite(Request request)
    {
        request.Writes++;
        _unwritten.Add(request);
    }

    private void EndAcquiring(Request request)
    {
        request.HasAcquired = true;
        RespondIfDone(request);
    }

    private void RespondIfDone(Request request)
    {
        if (request is { HasAcquired: true, Writes: 0 })
        {
            _open.Remove((request.Client, request.Command.Id));
            request.Client.Tell(request.Reply, self);
        }
    }

    private sealed class Request(ServeShare command, IActorRef client)
    {
        public ServeShare Command { get; } = command;

        public IActorRef Client => client;

        public ShareServed Reply { get; set; } = new(command.Id);

        public int Writes { get; set; }

        public bool HasAcquired { get; set; }

        public bool IsOverdue { get; set; }
    }
}
