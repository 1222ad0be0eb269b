namespace ActorBroker.Controller.Commands;

/// <summary>The commands that this leader is executing or has recently answered, so that a resent command is not executed again.</summary>
/// <remarks>Owner: the leader. Across terms, and for longer, <see cref="Replication.CommandReceipts"/> does that.</remarks>
internal sealed class ForwardedCommands
{
    /// <summary>Longer than <see cref="CommandRouter"/> resends a command that leaves no receipt.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(Guid Origin, long Call), CommandAnswered?> _answers = [];
    private readonly Queue<((Guid Origin, long Call) Command, TimeSpan Since)> _byAge = [];

    /// <returns>False if the command is being executed, or has been.</returns>
    /// <param name="answer">The answer that was sent; null if there is none yet.</param>
    public bool TryBegin(CommandSender sender, out CommandAnswered? answer) =>
        !_answers.TryGetValue((sender.Origin, sender.Call), out answer) && _answers.TryAdd((sender.Origin, sender.Call), null);

    public void Answered(CommandSender sender, CommandAnswered answer, TimeSpan now)
    {
        var command = (sender.Origin, sender.Call);
        if (sender.Origin != Guid.Empty && answer.Reply is ControllerRefused { Error: ControllerError.NotAvailable })
        {
            _answers.Remove(command);    // a retry gets a new decision
            return;
        }

        _answers[command] = answer;
        _byAge.Enqueue((command, now));
    }

    public void Expire(TimeSpan now)
    {
        while (_byAge.TryPeek(out var oldest) && now - oldest.Since > KeptFor)
        {
            _answers.Remove(_byAge.Dequeue().Command);
        }
    }
}
