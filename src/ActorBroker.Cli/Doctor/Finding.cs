namespace ActorBroker.Cli.Doctor;

internal enum Severity
{
    /// <summary>Clients are not served, or records are lost, now.</summary>
    Problem,

    /// <summary>One more fault, or time, makes a problem of it.</summary>
    Warning,

    /// <summary>It may be meant so.</summary>
    Advice,
}

/// <summary>Something that <c>doctor</c> would change.</summary>
/// <param name="Check">Its kind, for scripts: <c>node-away</c>.</param>
/// <param name="Subject">The node, topic, group, connector or transactional id; "" for the cluster.</param>
/// <param name="Text">What is so, and why that matters.</param>
/// <param name="Remedy">What to do, leading to <paramref name="Command"/>.</param>
/// <param name="Command">The words behind <c>actorbroker</c>.</param>
internal sealed record Finding(Severity Severity, string Check, string Subject, string Text, string Remedy, params IReadOnlyList<string> Command)
{
    /// <summary>To be pasted into a shell. Names are what clients have sent: none of them is to be obeyed.</summary>
    /// <param name="options">That lead to the same cluster.</param>
    public string CommandLine(IEnumerable<string> options) => string.Join(' ', Command.Concat(options).Select(Quoted).Prepend("actorbroker"));

    private static string Quoted(string word) => word.Length > 0 && word.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_.,:=/@".Contains(letter))
        ? word
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
