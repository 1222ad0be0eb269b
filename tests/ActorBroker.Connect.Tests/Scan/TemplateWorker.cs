using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Tests.Capture;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>A worker process that <c>dotnet new actorbroker-scan-worker</c> has created. It is built against this checkout's assemblies;
/// .ci/templates builds it from the packages.</summary>
internal sealed class TemplateWorker(ConnectHarness harness) : IAsyncDisposable
{
    private const string Firebird = "FirebirdSql.Data.FirebirdClient";
    private static readonly string Checkout = Path.GetFullPath($"{ClientPrograms.Folder}/../..");
    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Name == "debug" ? "Debug" : "Release";
    private static readonly TimeSpan BuildTimeLimit = TimeSpan.FromMinutes(5);
    private readonly TemporaryFolder _folder = new();
    private ChildProcess? _process;

    public string Output => _process!.Output;

    /// <summary>The environment variables of the next process.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public string SecretsFolder => $"{Project}/connect-secrets";

    private string Project => $"{_folder.Path}/Worker";

    private string Built => $"{Project}/bin/{Configuration}/net11.0";

    /// <summary>Replaces the harness's worker.</summary>
    /// <param name="database">oracle, sqlserver or firebird.</param>
    public async Task StartAsync(string database)
    {
        string[] hive = ["--debug:custom-hive", $"{_folder.Path}/hive"];
        string[] factory = database == "firebird" ? ["--factory", $"{Firebird}.FirebirdClientFactory.Instance"] : [];
        await DotnetAsync(["new", "install", $"{Checkout}/src/ActorBroker.Templates/ScanWorker", .. hive]);
        await DotnetAsync(
            ["new", "actorbroker-scan-worker", "--output", Project, "--database", database, "--no-update-check", .. factory, .. hive]);
        await File.WriteAllTextAsync(
            $"{Project}/Directory.Packages.props", $"""<Project><Import Project="{Checkout}/Directory.Packages.props" /></Project>""");
        await File.WriteAllTextAsync($"{Project}/Directory.Build.targets", $"""
            <Project>
              <PropertyGroup><TreatWarningsAsErrors>true</TreatWarningsAsErrors><NuGetAudit>false</NuGetAudit></PropertyGroup>
              <ItemGroup>
                <PackageReference Remove="ActorBroker.Connect" />
                <PackageReference Include="{Firebird}" Condition="'{database}' == 'firebird'" />
                <ProjectReference Include="{Checkout}/src/ActorBroker.Connect/ActorBroker.Connect.csproj" />
              </ItemGroup>
            </Project>
            """);
        await DotnetAsync(
            ["build", Project, "-c", Configuration, "--no-dependencies", "--disable-build-servers", "-p:RestoreRecursive=false"]);
        var settings = (await File.ReadAllTextAsync($"{Project}/worker.hocon"))
            .Replace("127.0.0.1:9092", harness.Node.Bootstrap, StringComparison.Ordinal)
            .Replace($"group = \"{database}\"", $"group = \"{harness.Options.Group}\"", StringComparison.Ordinal);
        await File.WriteAllTextAsync($"{Built}/worker.hocon", settings);
        await harness.StopWorkerAsync();
        Start();
    }

    /// <summary>Ends the worker with SIGKILL, and starts another.</summary>
    public async Task KillAsync(CancellationToken ct)
    {
        var member = await KillableWorker.MemberAsync(harness, ct);
        await _process!.DisposeAsync();
        await KillableWorker.ExpireAsync(harness, member, ct);
        Start();
    }

    /// <returns>The exit code.</returns>
    public async Task<int> TerminateAsync()
    {
        await _process!.TerminateAsync();
        return await _process.ExitAsync(ConnectHarness.TimeLimit);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _folder.Dispose();
    }

    private static async Task DotnetAsync(string[] arguments)
    {
        var (exitCode, output) = await ChildProcess.RunAsync("dotnet", arguments, BuildTimeLimit);
        Assert.True(exitCode == 0, output);
    }

    private void Start() =>
        _process = ChildProcess.Start("dotnet", [$"{Built}/Worker.dll"], environment: Variables, workingFolder: Project);
}
