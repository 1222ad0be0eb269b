using Microsoft.Playwright;

namespace ActorBroker.WebConsole.Tests.Support;

internal static class OfflineBrowser
{
    /// <summary>Starts the Chromium that is on the path. It resolves only loopback, and example.com's names to loopback.</summary>
    public static Task<IBrowser> LaunchOfflineAsync(this IPlaywright playwright) => playwright.Chromium.LaunchAsync(new()
    {
        ExecutablePath = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "chromium")).First(File.Exists),
        Args = ["--disable-background-networking", "--disable-gpu", "--no-proxy-server",
            "--host-resolver-rules=MAP localhost 127.0.0.1, MAP *.example.com 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
    });
}
