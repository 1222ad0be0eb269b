using Akka.Actor;

namespace ActorBroker.Controller.Commands;

/// <summary>The route to the metadata leader's controller.</summary>
/// <param name="DeduplicatesCommands">It recognises commands that other leaders have executed. False up to release 1.0.0.</param>
internal readonly record struct LeaderLink(IActorRef Controller, bool DeduplicatesCommands);

/// <summary>Sends this node's commands to the metadata leader, and delivers each reply once this node's image shows its effect.</summary>
/// <remarks>Owner: the controller. A command with a timeout is retried across leader changes; <see cref="CommandExecutor"/> executes it
/// once. A command without one is refused when its leader is lost, because its sender has retries of its own.</remarks>
/// <param name="origin">Unique to this controller instance.</param>
/// <param name="findLeader">Returns null while no leader is known.</param>
internal sealed class CommandRouter(Guid origin, IActorRef self, Func<LeaderLink?> findLeader, Action<IActorRef, IReply> deliver)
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

    private readonly SortedDictionary<long, Call> _open = [];
    private readonly List<(long Version, Call Call, IReply Reply)> _responded = [];
    private long _calls = BitConverter.ToInt64(origin.ToByteArray()) & (long.MaxValue >> 1);    // responses carry only the number
    private long _version;

    public void Send(IControllerCommand command, IActorRef client, TimeSpan now, TimeSpan? timeout = null)
    {
        var (call, leader) = (new Call(_calls++, command, client, now, timeout), findLeader());
        _open.Add(call.Number, call);
        if (_open.Count > CommandsMax && !self.Equals(leader?.Controller))
        {
            Refuse(call, $"{CommandsMax} commands wait for the metadata leader already.");
        }
        else if (leader is { } link)
        {
            Send(call, link, now);
        }
    }

    public void LeaderChanged(TimeSpan now)
    {
        var leader = findLeader();
        foreach (var call in _open.Values.ToArray())
        {
            if (call.SentAt is not null && !call.IsRetriable)
            {
                Complete(call, CommandOutcomes.Unknown(call.Command));
            }
            else if (leader is { } link)
            {
                Send(call, link, now);
            }
        }
    }

    /// <summary>The controller stops. Successful commands are answered as such, although this node's image will not show them.</summary>
    public void Abandon()
    {
        OnImagePublished(long.MaxValue);
        foreach (var call in _open.Values.ToArray())
        {
            Refuse(call, "This node's controller has stopped; check whether the change was made.");
        }
    }

    public void Responded(CommandResponded response)
    {
        if (!_open.TryGetValue(response.Call, out var call))
        {
            return;
        }

        if (call.IsRetriable && response.Reply is ControllerRefused { Error: ControllerError.NotAvailable } refused)
        {
            call.LastRefusal = refused.Message;
        }
        else if (response.Version <= _version)
        {
            Complete(call, response.Reply);
        }
        else
        {
            _open.Remove(call.Number);
            _responded.Add((response.Version, call, response.Reply));
        }
    }

    /// <summary>This node's image has reached <paramref name="version"/>.</summary>
    public void OnImagePublished(long version)
    {
        _version = version;
        foreach (var (_, call, reply) in _responded.Where(each => each.Version <= version))
        {
            deliver(call.Client, reply);
        }

        _responded.RemoveAll(each => each.Version <= version);
    }

    public void OnTick(TimeSpan now)
    {
        if (_open.Count == 0)
        {
            return;
        }

        var leader = findLeader();
        foreach (var call in _open.Values.ToArray())
        {
            var age = now - call.Since;
            if (age > (call.Timeout ?? (call.SentAt is null ? LeaderWait : TimeoutMax)))
            {
                var reason = leader is null ? NoLeader : call.LastRefusal ?? "The metadata leader did not answer in time.";
                var error = call.Timeout is null ? ControllerError.NotAvailable : ControllerError.TimedOut;
                Refuse(call, call.SentAt is null ? reason : $"{reason} An earlier attempt may still take effect.", error);
            }
            else if (leader is { } link
                && (call.SentAt is null || (now - call.SentAt > ResendAfter && (call.IsRetriable || age < ResendFor))))
            {
                Send(call, link, now);
            }
        }
    }

    private void Send(Call call, LeaderLink leader, TimeSpan now)
    {
        if (call.IsRetriable && !leader.DeduplicatesCommands)
        {
            Complete(call, CommandOutcomes.Unknown(call.Command));    // this leader could execute it a second time
            return;
        }

        leader.Controller.Tell(new ForwardedCommand(call.Number, call.Command, origin, call.RetrySince), self);
        if (call is { SentAt: null, Timeout: not null } && leader.DeduplicatesCommands)
        {
            call.RetrySince = _version;
        }

        call.SentAt = now;
    }

    private void Refuse(Call call, string message, ControllerError error = ControllerError.NotAvailable) =>
        Complete(call, new ControllerRefused(call.Command.Id, error, message));

    private void Complete(Call call, IReply reply)
    {
        _open.Remove(call.Number);
        deliver(call.Client, reply);
    }

    private sealed class Call(long number, IControllerCommand command, IActorRef client, TimeSpan since, TimeSpan? timeout)
    {
        public long Number => number;

        public IControllerCommand Command => command;

        public IActorRef Client => client;

        public TimeSpan Since => since;

        public TimeSpan? Timeout => timeout;

        public TimeSpan? SentAt { get; set; }

        /// <summary>See <see cref="ForwardedCommand.RetrySince"/>.</summary>
        public long? RetrySince { get; set; }

        /// <summary>It has been sent, and only to leaders that keep receipts.</summary>
        public bool IsRetriable => RetrySince is not null;

        public string? LastRefusal { get; set; }
    }
}
