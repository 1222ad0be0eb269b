using System.Globalization;

namespace ActorBroker.Persistence;

/// <summary>What a <see cref="JournalImport"/> has copied or compared so far.</summary>
public sealed class ImportReport
{
    private readonly string _verb;

    internal ImportReport(string verb) => _verb = verb;

    public long Entities { get; internal init; }

    public long TotalEntities { get; internal init; }

    /// <summary>A copy does not count the events and snapshots of earlier runs.</summary>
    public long Events { get; internal init; }

    public long Snapshots { get; internal init; }

    /// <summary>The number of entities that could not be copied, or that differ.</summary>
    public long ProblemCount { get; internal init; }

    /// <summary>For up to 100 of those entities, the persistence ID and the first problem.</summary>
    public IReadOnlyList<string> Problems { get; internal init; } = [];

    /// <summary>Lets the operator check the tags against the database, because a comparison cannot notice one that is not listed.</summary>
    internal long TaggedEvents { get; init; }

    /// <summary>The counts, in one line.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{_verb} {Entities:N0} of {TotalEntities:N0} entities. Events: {Events:N0} ({TaggedEvents:N0} tagged). Snapshots: {Snapshots:N0}. "
        + $"Problems: {ProblemCount:N0}.");
}
