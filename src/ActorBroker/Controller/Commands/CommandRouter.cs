using Akka.Actor;

namespace ActorBroker.Controller.Commands;

/// <summary>Sends this node's commands to the metadata leader, and delivers each reply once this node's image shows its effect.</summary>
/// <remarks>Owner: the controller. A command with a timeout is retried across leader changes; <see cref="CommandExecutor"/> executes it
/// once. A command without one is refused when its leader is lost, because its sender has retries of its own.</remarks>
/// <param name="origin">Unique to this controller instance.</param>
/// <param name="findLeader">Returns the route to the metadata leader's controller, or null while no leader is known.</param>
internal sealed class CommandRouter(Guid origin, IActorRef self, Func<IActorRef?> findLeader, Action<IActorRef, IReply> deliver)
{
    /// <summary>Limit of the commands that wait for another node.</summary>
    private const int CommandsMax = 10_000;
    private const string NoLeader = "There is no metadata leader now: a majority of the nodes that keep the metadata must be up.";

    public static readonly TimeSpan TimeoutMax = TimeSpan.FromMinutes(10);

    /// <summary>How long a command without a timeout waits for a leader.</summary>
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(1);

    /// <summary>How long a command is resent if only <see cref="ForwardedCommands"/> deduplicates it.</summary>
    private static readonly TimeSpan ResendFor = TimeSpan.FromSeconds(20);

    private readonly SortedDictionary<long, PendingCommand> _pendingCommands = [];
    private readonly List<(long Version, PendingCommand Pending, IReply Reply)> _responded = [];
    // Starts at a random value, because a response carries only the correlation ID and may be meant for an earlier controller.
    private long _lastCorrelationId = BitConverter.ToInt64(origin.ToByteArray()) & (long.MaxValue >> 1);
    private long _version;

    public void Send(IControllerCommand command, IActorRef client, TimeSpan now, TimeSpan? timeout = null)
    {
        var (pending, leader) = (new PendingCommand(_lastCorrelationId++, command, client, now, timeout), findLeader());
        _pendingCommands.Add(pending.Number, pending);
        if (_pendingCommands.Count > CommandsMax && !self.Equals(leader))
        {
            Refuse(pending, $"{CommandsMax} commands wait for the metadata leader already.");
        }
        else if (leader is { } link)
        {
            Send(pending, link, now);
        }
    }

    public void LeaderChanged(TimeSpan now)
    {
        var leader = findLeader();
        foreach (var pending in _pendingCommands.Values.ToArray())
        {
            if (pending.SentAt is not null && !pending.IsRetriable)
            {
                Complete(pending, CommandOutcomes.Unknown(pending.Command));
            }
            else if (leader is { } link)
            {
                Send(pending, link, now);
            }
        }
    }

    /// <summary>The controller stops. Successful commands are answered as such, although this node's image will not show them.</summary>
    public void Abandon()
    {
        OnImagePublished(long.MaxValue);
        foreach (var pending in _pendingCommands.Values.ToArray())
        {
            Refuse(pending, "This node's controller has stopped; check whether the change was made.");
        }
    }

    public void Responded(CommandResponded response)
    {
        if (!_pendingCommands.TryGetValue(response.CorrelationId, out var pending))
        {
            return;
        }

        if (pending.IsRetriable && response.Reply is ControllerRefused { Error: ControllerError.NotAvailable } refused)
        {
            pending.LastRefusal = refused.Message;
        }
        else if (response.Version <= _version)
        {
            Complete(pending, response.Reply);
        }
        else
        {
            _pendingCommands.Remove(pending.Number);
            _responded.Add((response.Version, pending, response.Reply));
        }
    }

    /// <summary>This node's image has reached <paramref name="version"/>.</summary>
    public void OnImagePublished(long version)
    {
        _version = version;
        foreach (var (_, pending, reply) in _responded.Where(each => each.Version <= version))
        {
            deliver(pending.Client, reply);
        }

        _responded.RemoveAll(each => each.Version <= version);
    }

    public void OnTick(TimeSpan now)
    {
        if (_pendingCommands.Count == 0)
        {
            return;
        }

        var leader = findLeader();
        foreach (var pending in _pendingCommands.Values.ToArray())
        {
            var age = now - pending.Since;
            if (age > (pending.Timeout ?? (pending.SentAt is null ? LeaderWait : TimeoutMax)))
            {
                var reason = leader is null ? NoLeader : pending.LastRefusal ?? "The metadata leader did not answer in time.";
                var error = pending.Timeout is null ? ControllerError.NotAvailable : ControllerError.TimedOut;
                Refuse(pending, pending.SentAt is null ? reason : $"{reason} An earlier attempt may still take effect.", error);
            }
            else if (leader is { } link
                && (pending.SentAt is null || (now - pending.SentAt > ResendAfter && (pending.IsRetriable || age < ResendFor))))
            {
                Send(pending, link, now);
            }
        }
    }

    private void Send(PendingCommand pending, IActorRef leader, TimeSpan now)
    {
        leader.Tell(new ForwardedCommand(pending.Number, pending.Command, origin, pending.RetrySince), self);
        if (pending is { SentAt: null, Timeout: not null })
        {
            pending.RetrySince = _version;
        }

        pending.SentAt = now;
    }

    private void Refuse(PendingCommand pending, string message, ControllerError error = ControllerError.NotAvailable) =>
        Complete(pending, new ControllerRefused(pending.Command.Id, error, message));

    private void Complete(PendingCommand pending, IReply reply)
    {
        _pendingCommands.Remove(pending.Number);
        deliver(pending.Client, reply);
    }

    private sealed class PendingCommand(long number, IControllerCommand command, IActorRef client, TimeSpan since, TimeSpan? timeout)
    {
        public long Number => number;

        public IControllerCommand Command => command;

        public IActorRef Client => client;

        public TimeSpan Since => since;

        public TimeSpan? Timeout => timeout;

        public TimeSpan? SentAt { get; set; }

        /// <summary>See <see cref="ForwardedCommand.RetrySince"/>.</summary>
        public long? RetrySince { get; set; }

        /// <summary>It has been sent, and has a timeout. Leaders store each command's result in the metadata log, so a retry is not
        /// executed twice.</summary>
        public bool IsRetriable => RetrySince is not null;

        public string? LastRefusal { get; set; }
    }
}
