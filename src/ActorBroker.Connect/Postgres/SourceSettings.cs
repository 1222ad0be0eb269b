using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>The settings of a PostgreSQL source, which docs/connectors/postgres.md describes.</summary>
internal sealed class SourceSettings : CaptureSettings
{
    private const int NameLengthMax = 63;

    public SourceSettings(ConnectorContext context)
        : base(context.Settings, "public.orders,public.users or public.*", snapshotsByDefault: NameOf(context.Settings, "slot") is null)
    {
        var settings = context.Settings;
        Address = Database.AddressOf(context, "from");
        GeneratedName = $"actorbroker_{context.Name.Replace('-', '_')}";
        Transforms = new(context.Settings);
        ExistingSlot = NameOf(settings, "slot");
        ExistingPublication = NameOf(settings, "publication");
    }

    public string Address { get; }

    /// <summary>The name of the slot and the publication that the connector creates.</summary>
    public string GeneratedName { get; }

    /// <summary>Only to ask what they read and hide: the run applies its own.</summary>
    public Running.Transforms Transforms { get; }

    public string? ExistingSlot { get; }

    public string? ExistingPublication { get; }

    public string Slot => ExistingSlot ?? GeneratedName;

    public string Publication => ExistingPublication ?? GeneratedName;

    public IReadOnlyList<TablePattern> ExcludedPatterns => field ??= [.. Excluded.Select(name => new TablePattern(name))];

    /// <summary>Reads and validates the name of a slot or publication, because Npgsql puts such names into replication commands without
    /// escaping them.</summary>
    private static string? NameOf(ConnectorSettings settings, string setting) => settings.OptionalText(setting) is not { } name ? null
        : name.Length <= NameLengthMax && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-') ? name
        : throw settings.Wrong(setting, $"is not a name of up to {NameLengthMax} ASCII letters, digits, underscores and hyphens");
}
