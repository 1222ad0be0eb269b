using Npgsql.Replication.PgOutput.Messages;

namespace ActorBroker.Connect.Postgres;

/// <summary>A change as the stream has it. Unlike the messages that Npgsql reuses, it can wait for its generated columns.</summary>
internal sealed class RowMessage(RelationMessage relation, string operation, string?[]? before, string?[]? after, bool hasFullBeforeImage)
{
    public RelationMessage Relation => relation;

    public string Operation => operation;

    /// <summary>The same array as <see cref="After"/> in an update that has no old row.</summary>
    public string?[]? Before { get; private set; } = before;

    public string?[]? After { get; private set; } = after;

    public bool HasFullBeforeImage => hasFullBeforeImage;

    /// <summary>Whether the rows have places for the generated columns.</summary>
    public bool IsWide { get; private set; }

    public static RowMessage Truncating(RelationMessage relation) => new(relation, "t", null, null, hasFullBeforeImage: false);

    public int CountCharacters() => (Before ?? []).Concat(After ?? []).Sum(text => text?.Length ?? 0);

    public (string?[]? Before, string?[]? After) Widen(RelationTable table)
    {
        var wide = table.Widen(After);
        (Before, After, IsWide) = (Before == After ? wide : table.Widen(Before), wide, true);
        return (Before, After);
    }
}
