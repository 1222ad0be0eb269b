using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Ingest.Tests.Sdks;

/// <summary>The unmodified npm packages of Segment, RudderStack and OpenTelemetry.</summary>
internal static class JavaScript
{
    public static readonly string Modules = Path.Combine(ClientPrograms.Folder, "ingest/node_modules");

    public static ClientProgram Packages { get; } = new("the SDKs", ".ci/install", () => Task.FromResult(Directory.Exists(Modules)));

    public static string PathOf(string script) => Path.Combine(AppContext.BaseDirectory, "Sdks", script);

    /// <summary>Bundles the guide's setup of an SDK, for another address, with <c>sender.js</c>.</summary>
    /// <returns>The bundle's path.</returns>
    public static async Task<string> BundleAsync(Terminal terminal, string heading, string address)
    {
        terminal.Variables["NODE_PATH"] = Modules;
        var setup = Manual.Block("user-tracking.md", heading, "js").Replace("127.0.0.1:4318", address, StringComparison.Ordinal)
            .Replace("'http", "'https", StringComparison.Ordinal);
        var name = heading.Replace(' ', '-');
        var sender = await File.ReadAllTextAsync(PathOf("sender.js"));
        var source = terminal.Write($"{name}.in.js", $"{setup}\nconst sdk = '{heading}';\n{sender}");
        var platform = heading.Contains("browser", StringComparison.Ordinal) ? "browser" : "node --packages=external";
        await terminal.RunAsync($"'{Modules}/.bin/esbuild' '{source}' --bundle --platform={platform} --outfile={name}.cjs");
        return terminal.PathOf($"{name}.cjs");
    }
}
