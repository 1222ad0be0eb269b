namespace ActorBroker.Connect.Running;

/// <summary>Why a source's copy of a table may differ. The names are stored.</summary>
internal enum LossCause
{
    /// <summary>The source has lost its position. See <see cref="LostChangesException"/>.</summary>
    Stopped,

    /// <summary>A scan holds a mass delete back.</summary>
    Deletes,
    Deleted,
    Rejected,
    Reset,
    Events,
    Dropped,
    Keys,
    Partition,
    Attached,
    Route,
    Publication,
    Restore,
    Fields,
    Hashes,
    Filter,
    Cascaded,
    Gap,
    Unseen,
    Unlogged,
    Unreadable,

    /// <summary>A logged statement has written another table. That is often harmless, so it must not hide a sure loss.</summary>
    Statement,
}

/// <summary>Identifies one of the <see cref="KnownLosses"/>.</summary>
/// <param name="Cause">One word: a <see cref="LossCause"/>, or that of a sink or a table's writer. A mirror's alarm can lack it.</param>
/// <param name="Subject">A table or a topic.</param>
internal readonly record struct Loss(string Cause, string Subject)
{
    /// <summary>The loss of a source's position, which concerns all its tables.</summary>
    public static readonly Loss Stop = new(LossCause.Stopped, "*");

    public Loss(LossCause cause, string subject)
        : this(WordOf(cause), subject)
    {
    }

    /// <summary>Accepting it publishes the deletes, so it is never accepted together with another loss, and its text has its own
    /// advice.</summary>
    public bool HoldsDeletes => Is(LossCause.Deletes);

    public static Loss Parse(string text) => text.Split(' ', 2) is [var cause, var subject] ? new(cause, subject) : new("", text);

    public bool Is(LossCause cause) => Cause == WordOf(cause);

    public override string ToString() => Cause.Length == 0 ? Subject : $"{Cause} {Subject}";

    private static string WordOf(LossCause cause) => cause.ToString().ToLowerInvariant();
}
