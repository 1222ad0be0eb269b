using System.Text;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Tests.Capture.Copies;
using ActorBroker.Connect.Tests.Upgrades;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Connect.Tests.Aging;

/// <summary>The node program with its worker and its ingest port, whose time of day a preloaded library moves. So it works with any
/// release, which ACTORBROKER_PUBLISHED_NODE can name. Needs Linux and gcc.</summary>
/// <param name="shift">How far its time is ahead from the start.</param>
internal sealed class AgingNode(TimeSpan shift = default) : IAsyncDisposable
{
    private const string WitnessTopic = "witness";

    private const string ClockSource = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <fcntl.h>
        #include <sys/mman.h>
        #include <time.h>

        int clock_gettime(clockid_t clock, struct timespec *time) {
            static int (*real)(clockid_t, struct timespec *);
            static volatile long *seconds;
            if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
            if (!seconds) seconds = mmap(0, sizeof *seconds, PROT_READ, MAP_SHARED, open(SHIFT, O_RDONLY | O_CLOEXEC), 0);
            int result = real(clock, time);
            if (clock == CLOCK_REALTIME) time->tv_sec += *seconds;
            return result;
        }
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _port = FreePorts.Take(), _ingestPort = FreePorts.Take();
    private ChildProcess? _process;
    private ConnectHarness? _harness;

    public TimeSpan Shifted { get; private set; } = shift;

    public string Bootstrap => $"127.0.0.1:{_port}";

    public string DataFolder => $"{_folder.Path}/data";

    public ConnectHarness Harness => _harness!;

    /// <summary>The directory that connectors can reach.</summary>
    public string Folder => $"{_folder.Path}/connect";

    private string ShiftFile => $"{_folder.Path}/shift";

    public async Task StartAsync()
    {
        Directory.CreateDirectory(Folder);
        await File.WriteAllTextAsync($"{_folder.Path}/broker.hocon", $$"""
            broker.ingest.port = {{_ingestPort}}
            broker.ingest.write-keys { web.topic = clicks, otlp.otlp-prefix = otel, witness.topic = {{WitnessTopic}} }
            broker.storage.retention-check-interval = 500ms
            broker.clock.jump-delay = 0s
            """);
        var process = _process = ChildProcess.Start(
            "dotnet", [Release.Current.Node, "--data", "data", "--kafka-port", $"{_port}", "--akka-port", "0", "--http-port", "0"],
            environment: new Dictionary<string, string> { ["LD_PRELOAD"] = await BuildClockAsync() }, workingFolder: _folder.Path);
        await Eventually.TrueAsync(
            () => process.HasExited || process.Output.Contains("ready ", StringComparison.Ordinal), ConnectHarness.TimeLimit);
        Assert.False(process.HasExited, process.Output);
        _harness = new(Bootstrap);
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(WitnessTopic, 1));
    }

    /// <summary>Kills the node, and starts it again.</summary>
    public async Task RestartAsync()
    {
        await Harness.DisposeAsync();
        await _process!.DisposeAsync();
        await StartAsync();
    }

    /// <summary>Returns once retention has deleted an event that no sink waits for.</summary>
    public async Task SkipAsync(int days)
    {
        await PostAsync("page?writeKey=witness", "{}");
        Shift(TimeSpan.FromDays(days));
        await Eventually.TrueAsync(
            async () => await WitnessOffsetAsync(OffsetSpec.Earliest) == await WitnessOffsetAsync(OffsetSpec.Latest),
            ConnectHarness.TimeLimit);
    }

    /// <param name="json">With single quotes for double ones.</param>
    public async Task PostAsync(string route, string json)
    {
        using var body = new StringContent(json.Replace('\'', '"'), Encoding.UTF8, "application/json");
        using var response = await _http.PostAsync($"http://127.0.0.1:{_ingestPort}/v1/{route}", body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        if (_harness is not null) await _harness.DisposeAsync();
        if (_process is not null) await _process.DisposeAsync();
        _http.Dispose();
        _folder.Dispose();
    }

    private async Task<long> WitnessOffsetAsync(OffsetSpec which) =>
        (await Harness.Client.Admin.OffsetsAsync([new(WitnessTopic, 0)], which)).Single().Value.Offset.Value;

    private async Task<string> BuildClockAsync()
    {
        var (source, library) = ($"{_folder.Path}/clock.c", $"{_folder.Path}/clock.so");
        Shift(TimeSpan.Zero);
        await File.WriteAllTextAsync(source, ClockSource);
        await ModelServers.RunAsync("gcc", "-shared", "-fPIC", $"-DSHIFT=\"{ShiftFile}\"", source, "-o", library);
        return library;
    }

    /// <summary>Writes in place, because the node has mapped the file.</summary>
    private void Shift(TimeSpan time)
    {
        Shifted += time;
        using var file = File.OpenHandle(ShiftFile, FileMode.OpenOrCreate, FileAccess.Write);
        RandomAccess.Write(file, BitConverter.GetBytes((long)Shifted.TotalSeconds), fileOffset: 0);
    }
}
