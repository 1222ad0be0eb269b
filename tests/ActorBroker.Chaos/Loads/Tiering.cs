namespace ActorBroker.Chaos.Loads;

/// <summary>Topic settings under which most records leave the nodes within a minute, so that the checks read the object store.</summary>
internal static class Tiering
{
    public static IReadOnlyDictionary<string, string> Settings { get; } = new Dictionary<string, string>
    {
        ["remote.storage.enable"] = "true",
        ["remote.log.upload.interval.ms"] = "10000",
        ["segment.ms"] = "20000",
        ["local.retention.ms"] = "20000",
    };

    public static Dictionary<string, string> With(IEnumerable<KeyValuePair<string, string>> others) => new(Settings.Concat(others));
}
