namespace ActorBroker.Node;

/// <summary>The settings that Segment's mobile and .NET SDKs request before they send anything. Without them, the .NET SDK drops its
/// events, and the Kotlin SDK sends them to Segment.</summary>
internal static class SdkSettings
{
    /// <returns>The write key in <c>/v1/projects/KEY/settings</c>, or null for another path.</returns>
    public static string? KeyIn(string path) => path.Split('/') switch
    {
        ["", "v1", "projects", var key, "settings"] => key,
        ["", "projects", var key, "settings"] => key,
        _ => null,
    };

    /// <summary>They have no <c>apiHost</c>, which would replace the SDK's own: behind a proxy, the node does not know its public name.
    /// </summary>
    /// <param name="key">Even an unknown one gets them, so that its events reach the node, which logs the mistake.</param>
    public static object Of(string key) => new
    {
        integrations = new Dictionary<string, object> { ["Segment.io"] = new { apiKey = key } },
        plan = new object(),
        metrics = new { sampleRate = 0 },    // the SDK's reports about itself, which go to Segment
    };
}
