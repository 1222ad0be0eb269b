using System.Runtime.CompilerServices;

namespace ActorBroker.Node.Tests.Compatibility;

/// <summary>Everything in <c>released-surface.txt</c> still exists. A release adds what is new with
/// <c>ACTORBROKER_REGENERATE=1 dotnet test tests/ActorBroker.Node.Tests --filter ReleasedSurface</c>; no line is ever removed.</summary>
public sealed class ReleasedSurfaceTests
{
    [Fact]
    public async Task Released_settings_commands_flags_routes_JSON_fields_and_metrics_exist()
    {
        var file = Path.Combine(Folder(), "released-surface.txt");
        var released = await File.ReadAllLinesAsync(file);
        using var node = NodeProcess.Start("--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0");
        var ready = await node.ReadyAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://{ready["http"]}") };

        HashSet<string> current =
        [
            .. await NodeSurface.OptionsAsync(), .. NodeSurface.Settings(released), .. await NodeSurface.MetricsAsync(),
            .. CliSurface.Commands(),
            .. CliSurface.FieldNamesInSources(Path.Combine(Folder(), "..", "..", "..", "src", "ActorBroker.Cli")),
            .. CliSurface.FieldNamesInSources(Path.Combine(Folder(), "..", "..", "..", "src", "ActorBroker.Administration")),
            .. CliSurface.FieldNamesInSources(Path.Combine(Folder(), "..", "..", "..", "src", "ActorBroker.Backup")),
            .. await CliSurface.JsonFieldsAsync(ready["kafka"]), .. await NodeSurface.TopicSettingsAsync(ready["kafka"]),
            .. await HttpSurface.ConsoleApiAsync(http), .. await HttpSurface.ServedAsync(http, released),
        ];
        if (Environment.GetEnvironmentVariable("ACTORBROKER_REGENERATE") == "1")
        {
            await File.WriteAllLinesAsync(file, released.Union(current).Order(StringComparer.Ordinal));
        }

        string[] gone = [.. released.Except(current)];
        Assert.NotEmpty(released);
        Assert.True(gone.Length == 0, $"Released, and missing now (keep it, if need be as an alias):\n{string.Join('\n', gone)}");
    }

    private static string Folder([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;
}
