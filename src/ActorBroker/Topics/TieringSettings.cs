namespace ActorBroker.Topics;

/// <summary>A topic's settings for tiered storage.</summary>
internal sealed record TieringSettings
{
    public const string Enable = "remote.storage.enable";
    public const string Restore = "remote.log.restore";

    /// <summary>Local data is deleted by whole segments, so a tiered topic keeps them small.</summary>
    public const int RollBytesMax = 128 * ByteSizes.MiB;

    public const string DeleteOnDisable = "remote.log.delete.on.disable";
    private const long SameAsTotalRetention = -2;

    public static TieringSettings Off { get; } = new();

    public bool IsEnabled { get; init; }

    public bool IsCopyDisabled { get; init; }

    public bool DeletesOnDisable { get; init; }

    public bool IsRestored { get; init; }

    public long LocalMs { get; init; } = SameAsTotalRetention;

    public long LocalBytes { get; init; } = SameAsTotalRetention;

    public TimeSpan UploadInterval { get; init; } = TimeSpan.FromMinutes(10);

    public bool Uploads => IsEnabled && !IsCopyDisabled;

    public bool Restores => IsEnabled && IsRestored;

    public bool DeletesAll => !IsEnabled && DeletesOnDisable;

    public static IEnumerable<TopicSetting> All()
    {
        yield return Flag(Enable, "Uploads the topic to the object store, including the records that it already has.",
            (t, v) => t with { IsEnabled = v }, t => t.IsEnabled);
        yield return Flag("remote.log.copy.disable",
            "Stops uploads. Uploaded records stay readable until retention deletes them. Local retention must be -2, or equal the topic's.",
            (t, v) => t with { IsCopyDisabled = v }, t => t.IsCopyDisabled);
        yield return Flag(DeleteOnDisable, $"Allows {Enable}=false, which deletes the uploaded records.",
            (t, v) => t with { DeletesOnDisable = v }, t => t.DeletesOnDisable);
        yield return TopicSetting.Number("local.retention.ms", TopicSettingType.Long, SameAsTotalRetention, long.MaxValue,
            "Uploaded segments older than this leave the local disks; -2: as retention.ms, which it cannot exceed; -1: never.",
            (s, v) => s with { Tiering = s.Tiering with { LocalMs = v } }, s => s.Tiering.LocalMs);
        yield return TopicSetting.Number("local.retention.bytes", TopicSettingType.Long, SameAsTotalRetention, long.MaxValue,
            "Uploaded segments beyond this size per partition leave the local disks; -2: as retention.bytes, which it cannot exceed; "
                + "-1: no limit.",
            (s, v) => s with { Tiering = s.Tiering with { LocalBytes = v } }, s => s.Tiering.LocalBytes);
        yield return TopicSetting.Number("remote.log.upload.interval.ms", TopicSettingType.Long, 100, int.MaxValue,
            "Records of the active segment are uploaded after this time at the latest.",
            (s, v) => s with { Tiering = s.Tiering with { UploadInterval = TimeSpan.FromMilliseconds(v) } },
            s => (long)s.Tiering.UploadInterval.TotalMilliseconds);
        yield return Flag(Restore, "Set by a restore: an empty partition continues from its records in the object store.",
            (t, v) => t with { IsRestored = v }, t => t.IsRestored);
    }

    /// <summary>The limits for uploaded segments on the local disks; null where there is none.</summary>
    public static (TimeSpan? Age, long? Bytes) LocalRetention(TopicSettings topic) => (
        topic.Tiering is { Uploads: true, LocalMs: >= 0 and < TopicSetting.MillisecondsMax and var ms }
            ? TimeSpan.FromMilliseconds(ms)
            : topic.AgeMax,
        topic.Tiering is { Uploads: true, LocalBytes: >= 0 and var bytes } ? bytes : topic.BytesMax);

    /// <returns>Null if the settings are consistent.</returns>
    public static string? FindConflict(TopicSettings topic) => !topic.Tiering.IsEnabled ? null
        : topic.Tiering.Compare("ms", Math.Min(topic.Tiering.LocalMs, TopicSetting.MillisecondsMax), (long?)topic.AgeMax?.TotalMilliseconds)
            ?? topic.Tiering.Compare("bytes", topic.Tiering.LocalBytes, topic.BytesMax);

    /// <returns>Null if the change is allowed.</returns>
    public static string? ValidateChange(TopicSettings before, TopicSettings after) =>
        before.Tiering.IsEnabled && after.Tiering is { IsEnabled: false, DeletesOnDisable: false }
            ? $"{Enable}=false deletes the uploaded records, and needs {DeleteOnDisable}=true. "
                + "To keep them and only stop uploads, set remote.log.copy.disable=true."
            : null;

    private static TopicSetting Flag(
        string name, string documentation, Func<TieringSettings, bool, TieringSettings> apply, Func<TieringSettings, bool> show) => new(
        name, TopicSettingType.Boolean, "it must be true or false", documentation,
        (s, text) => bool.TryParse(text, out var value) ? s with { Tiering = apply(s.Tiering, value) } : null,
        s => show(s.Tiering) ? "true" : "false");

    private string? Compare(string unit, long local, long? total) =>
        local == SameAsTotalRetention || local == (total ?? -1) ? null
        : local == -1 || local > total ? $"local.retention.{unit}={local} cannot be used: it must not exceed retention.{unit}={total}."
        : IsCopyDisabled ? $"local.retention.{unit}={local} cannot be used with remote.log.copy.disable=true: set it to -2."
        : null;
}
