using ActorBroker.Administration.Alarms;

namespace ActorBroker.Administration.Doctor;

internal enum Severity
{
    /// <summary>Clients are failing, or records are being lost.</summary>
    Problem,

    /// <summary>Becomes a problem with one more fault, or over time.</summary>
    Warning,

    /// <summary>May be intentional.</summary>
    Advice,
}

/// <summary>A problem or recommendation that <c>doctor</c> reports.</summary>
/// <param name="Subject">The node, topic, group, connector or transactional id; "" for the cluster or several topics.</param>
/// <param name="Text">The condition, and why it matters.</param>
/// <param name="Remedy">What to do in this case, leading to <paramref name="Command"/>.</param>
/// <param name="Command">The arguments of the suggested <c>actorbroker</c> command.</param>
internal sealed record Finding(CheckDefinition Definition, string Subject, string Text, string Remedy, params IReadOnlyList<string> Command)
{
    /// <param name="check">A name in the <see cref="CheckCatalog"/>.</param>
    public Finding(string check, string subject, string text, string remedy, params IReadOnlyList<string> command)
        : this(CheckCatalog.Get(check), subject, text, remedy, command)
    {
    }

    /// <summary>The check's name, for scripts, such as <c>node-away</c>.</summary>
    public string Check => Definition.Name;

    /// <summary>That of the catalogue, unless this case is milder or worse.</summary>
    public Severity Severity { get; init; } = Definition.Severity;

    /// <summary>The offsets whose records are lost, damaged or in doubt, as far as they are known.</summary>
    public IReadOnlyList<OffsetRange> Ranges { get; init; } = [];

    /// <summary>The command, to be pasted into a shell.</summary>
    /// <param name="options">The options that select the same cluster.</param>
    public string CommandLine(IEnumerable<string> options) => PrintedCommands.Join(["actorbroker", .. Command, .. options]);

    /// <summary>Adds the options that select the cluster to the commands that its sentences quote.</summary>
    public Finding WithOptions(IReadOnlyList<string> options) =>
        this with { Text = PrintedCommands.Complete(Text, options), Remedy = PrintedCommands.Complete(Remedy, options) };
}
