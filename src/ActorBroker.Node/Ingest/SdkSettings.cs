using Microsoft.AspNetCore.Http;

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

    /// <param name="key">Even an unknown one gets them, so that its events reach the node, which logs the mistake.</param>
    public static object Of(string key, HttpContext http) => new
    {
        integrations = new Dictionary<string, object>
        {
            // Early Kotlin SDKs take a missing apiHost for Segment's, and prefer it to the one that their app has set.
            ["Segment.io"] = HasPublicHost(http) ? new { apiKey = key, apiHost = $"{http.Request.Host}/v1" } : (object)new { apiKey = key },
        },
        plan = new object(),
        metrics = new { sampleRate = 0 },    // the SDK's reports about itself, which go to Segment
    };

    /// <summary>These SDKs use only HTTPS. A proxy that ends it may replace the host with a node's address or a name of its own, to
    /// which no SDK could send.</summary>
    private static bool HasPublicHost(HttpContext http)
    {
        var host = http.Request.Host;
        if (http.Request.IsHttps && http.Request.Headers["X-Forwarded-For"].Count == 0) return host.HasValue;
        return Uri.CheckHostName(host.Host) == UriHostNameType.Dns && host.Host.Contains('.', StringComparison.Ordinal)
            && host.Port != http.Connection.LocalPort;
    }
}
