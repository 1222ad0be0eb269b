namespace ActorBroker.Connect.Postgres;

/// <summary>The WAL position, transaction and time of a change.</summary>
/// <param name="Transaction">Null for a snapshot.</param>
internal readonly record struct ChangeOrigin(ChangePosition Position, uint? Transaction, long TimeMs);

/// <summary>A change of one table. A row is its columns as the server prints them.</summary>
/// <param name="Operation">c, u, d, r or t.</param>
/// <param name="IsBeforeWhole">False if only the key of <paramref name="Before"/> is known.</param>
internal readonly record struct Change(
    SourceTable Table, ChangeOrigin Origin, string Operation, string?[]? Before = null, string?[]? After = null, bool IsBeforeWhole = false)
{
    /// <summary>Stands for a TOAST value that the server did not send again. No text of PostgreSQL has this character.</summary>
    public const string Unchanged = "\0";

    public string? BeforeHas => Before is null ? null : IsBeforeWhole ? "row" : "key";

    /// <summary>Estimates the memory of a row.</summary>
    public static long BytesOf(string?[]? row)
    {
        var bytes = 0L;
        foreach (var text in row ?? []) bytes += 32 + (text?.Length ?? 0);
        return bytes;
    }
}
