namespace ActorBroker.Tests.Conventions;

/// <summary>Runs each convention against code that violates it and against code that only appears to.</summary>
public sealed class ConventionsCanFailTests
{
    [Theory]
    [InlineData("var records = new RecordReader(batch); while (records.MoveNext()) count++;", "foreach")]
    [InlineData("var now = clock.GetUtcNow();", "GetTimestamp")]
    [InlineData("var id = Guid.NewGuid();", "from outside")]
    [InlineData("lock (_gate) { }", "owns the state")]
    [InlineData("private async void OnTick() { }", "async Task")]
    public void Banned_call_is_reported_with_its_replacement(string code, string instead)
    {
        var file = new SourceFile("src/ActorBroker/Partitions/Bad.cs", $"// first line\n{code}\n");

        var finding = Assert.Single(BannedCalls.Find(file, BannedCalls.InSources));

        Assert.StartsWith("src/ActorBroker/Partitions/Bad.cs:2: ", finding.ToString(), StringComparison.Ordinal);
        Assert.Contains(instead, finding.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("// Guid.NewGuid() is not used")]
    [InlineData("Func<Guid> newId = Guid.NewGuid;")]
    [InlineData("var s = \"Guid.NewGuid()\";")]
    [InlineData("var s = $\"{(x ? \"lock (a)\" : \"b\")} async void\";")]
    [InlineData("var s = \"\"\"\n  lock (x)\n  \"\"\";")]
    [InlineData("/* lock ( */")]
    [InlineData("var unlock = block(1);")]
    [InlineData("var c = '\"'; // lock (x)")]
    public void Lookalike_of_a_banned_call_is_ignored(string code) =>
        Assert.Empty(BannedCalls.Find(new SourceFile("src/ActorBroker.Log/Good.cs", code), BannedCalls.InSources));

    [Fact]
    public void Unsorted_import_is_found()
    {
        const string Code = "using System.Text;\nusing B.C;\nusing B.C.D;\nusing B;\nusing System;\n";
        Assert.Equal([4, 5], Writing.UnsortedImports(new SourceFile("src/Bad.cs", Code)).Select(finding => finding.Line));
    }

    [Fact]
    public void Exemption_covers_only_its_own_path()
    {
        const string Code = "lock (_gate) { }";

        Assert.Empty(BannedCalls.Find(new SourceFile("src/ActorBroker.Log/Files/OpenFiles.cs", Code), BannedCalls.InSources));
        Assert.Single(BannedCalls.Find(new SourceFile("src/ActorBroker.Log/Files/Other.cs", Code), BannedCalls.InSources));
        Assert.All(BannedCalls.InSources.SelectMany(ban => ban.Allowed), allowance => Assert.NotEmpty(allowance.Reason));
    }

    [Theory]
    [InlineData("Thread.Sleep(1);")]
    [InlineData("await Task.Delay(1, clock);")]
    [InlineData("using var pause = new PeriodicTimer(time);")]
    [InlineData("for (Ask(); !task.IsCompleted; Ask()) { await Task.Yield(); }")]
    [InlineData("while (await CountAsync(node) > 0) { }")]
    [InlineData("while (files.Exists(name)) { end.Token.ThrowIfCancellationRequested(); await node.Ask(1); }")]
    [InlineData("while (await CountAsync() is not [var one] || one == 0) end.ThrowIfCancellationRequested();")]
    [InlineData("Assert.InRange(clock.Elapsed, TimeSpan.Zero, Max);")]
    [InlineData("Assert.True(clock.Elapsed < Max);")]
    [InlineData("[Fact(Skip = \"later\")] public void A() { }")]
    [InlineData("var r = new Random();")]
    public void A_test_that_waits_or_is_skipped_is_found(string code) =>
        Assert.Single(BannedCalls.Find(new SourceFile("tests/X/Bad.cs", code), BannedCalls.InTests));

    [Theory]
    [InlineData("while (!(await lines.ReadAsync(end)).Contains(word)) { }")]
    [InlineData("while (waiting.Count > 0) { await ReceiveAsync(client); }")]
    [InlineData("while (SendNext() is not null) { }")]
    [InlineData("while (!end.IsCancellationRequested) { count += await ProduceAsync(); }")]
    [InlineData("do { at++; } while (at < 3);")]
    [InlineData("Assert.True(load.Elapsed >= Due);")]
    public void Test_that_waits_for_an_event_is_allowed(string code) =>
        Assert.Empty(BannedCalls.Find(new SourceFile("tests/X/Good.cs", code), BannedCalls.InTests));

    [Theory]
    [InlineData("    [SkippableFact]\n    public void A() { }", 1)]
    [InlineData("    [SkippableFact]\n    [Trait(Tier.Name, Tier.Integration)]\n    public void A() { }", 0)]
    [InlineData("\n[Trait(Tier.Name, Tier.Integration)]\nclass A\n    [SkippableFact]\n    public void A() { }", 0)]
    public void A_skippable_test_in_the_default_tier_is_found(string code, int count) =>
        Assert.Equal(count, Tiers.SkippableByDefault(new SourceFile("tests/X/A.cs", code)).Count());

    [Theory]
    [InlineData("using var node = Process.Start(start)!;", 1)]
    [InlineData("var nodes = starts.Select(System.Diagnostics.Process.Start);", 1)]
    [InlineData("await Process.RunAndCaptureTextAsync(start);", 1)]
    [InlineData("var node = new Process { StartInfo = start };", 1)]
    [InlineData("private readonly Process _node = new();", 1)]
    [InlineData("using var node = SafeProcessHandle.Start(start);", 1)]
    [InlineData("using var node = TestProcess.Start(new ProcessStartInfo(file));", 0)]
    [InlineData("node.Process.Start();", 0)]
    public void A_process_that_can_outlive_its_test_is_found(string code, int count) =>
        Assert.Equal(count, BannedCalls.Find(new SourceFile("tests/X/A.cs", code), [BannedCalls.UnboundProcess]).Count());

    [Fact]
    public void Unfinished_code_is_found() =>
        Assert.Single(BannedCalls.Find(new SourceFile("tests/X/Bad.cs", "throw new NotImplementedException();"), BannedCalls.InTests));

    [Theory]
    [InlineData("// TODO: later", 1)]
    [InlineData("/// <summary>FIXME</summary>", 1)]
    [InlineData("var s = \"TODO\";", 0)]
    public void Reminder_comment_is_found(string code, int count) =>
        Assert.Equal(count, Writing.Notes(new SourceFile("src/X/Bad.cs", code)).Count());

    [Theory]
    [InlineData("try { A(); } catch { }", 1)]
    [InlineData("try { A(); }\ncatch (IOException)\n{\n}", 1)]
    [InlineData("try { A(); } catch (IOException) { /* the peer is gone, and so are we */ }", 0)]
    [InlineData("try { A(); } catch (IOException) { return; }", 0)]
    public void A_catch_that_swallows_is_found(string code, int count) =>
        Assert.Equal(count, Writing.SilentCatches(new SourceFile("src/X/Bad.cs", code)).Count());

    [Theory]
    [InlineData("public sealed partial class A { }", 1)]
    [InlineData("internal readonly partial record struct A(int B);", 1)]
    [InlineData("static partial class A { [GeneratedRegex(\"a\")] private static partial Regex A(); }", 0)]
    public void Partial_type_without_a_generator_is_found(string code, int count) =>
        Assert.Equal(count, CodeSizes.HandWrittenPartials(new SourceFile("src/X/A.cs", code)).Count());

    [Theory]
    [InlineData("public void M()\n{", "}", 67, 0)]
    [InlineData("public void M()\n{", "}", 68, 1)]
    [InlineData("public void M<T>(T x = default) where T : class\n{", "}", 68, 1)]
    [InlineData("public int M(int x) => x switch\n{", "};", 68, 1)]
    [InlineData("public int P\n{\nget\n{", "}\n}", 66, 1)]
    [InlineData("private static readonly Dictionary<int, int> Table = new()\n{", "};", 200, 0)]
    public void A_member_of_71_lines_is_found(string head, string tail, int bodyLines, int count)
    {
        var file = new SourceFile(
            "src/X/A.cs", $"namespace N;\n\npublic sealed class A\n{{\n    private int _x;\n\n{head}\n{Lines(bodyLines)}{tail}\n}}\n");

        var findings = CodeSizes.LongMembers(file).ToArray();

        Assert.Equal(count, findings.Length);
        Assert.All(findings, finding => Assert.Equal(7, finding.Line));
    }

    [Theory]
    [InlineData("ActorBroker.Log", "<ProjectReference Include=\"../ActorBroker.Kafka/ActorBroker.Kafka.csproj\" />")]
    [InlineData("ActorBroker.Messages", "<ProjectReference Include=\"..\\ActorBroker\\ActorBroker.csproj\" />")]
    [InlineData("ActorBroker.Cli", "<ProjectReference Include=\"../ActorBroker/ActorBroker.csproj\" />")]
    [InlineData("ActorBroker.Log", "<PackageReference Include=\"Something\" />")]
    [InlineData("ActorBroker.Kafka", "<PackageReference Include=\"Snappier\" />")]
    [InlineData("ActorBroker.Streams", "<InternalsVisibleTo Include=\"ActorBroker.Log.Tests;ActorBroker.Cli\" />")]
    [InlineData("ActorBroker.Node", "<Compile Include=\"../ActorBroker.Cli/CliException.cs\" />")]
    public void An_item_that_crosses_a_boundary_is_found(string project, string item)
    {
        var path = $"src/{project}/{project}.csproj";
        var file = new SourceFile(path, Repository.Read(path).Text.Replace("</Project>", $"{item}</Project>", StringComparison.Ordinal));
        var layers = new ProjectLayers(Repository.Read(ProjectLayers.Page).Text);

        Assert.Single(layers.Find(file).Concat(ProjectFiles.ForbiddenPackages(file)).Concat(ProjectFiles.ForeignSources(file)));
    }

    [Fact]
    public void An_unlisted_reference_of_a_sample_is_found() => Assert.Single(ProjectFiles.ForbiddenSampleReferences(new SourceFile(
        "src/Samples/Retries/ActorBroker.Samples.Retries.csproj",
        "<Project><ProjectReference Include=\"ActorBroker.Client.csproj;ActorBroker.csproj\" /></Project>")));

    [Theory]
    [InlineData("| `Objects` |", "| `Stores` |", "has no row")]
    [InlineData("Objects --> Log", "Objects --> Log & Raft", "no reference")]
    [InlineData("Objects --> Log", "Objects --> Log & Cli", "is not above Cli")]
    [InlineData("Backup --> Client & Objects", "Backup --> Client", "lists Backup")]
    [InlineData("`Connect`, `Backup` |", "`Connect`, `Backup`, `Hosting` |", "does not open")]
    public void A_drawing_that_differs_from_a_project_is_found(string text, string replacement, string problem)
    {
        var layers = new ProjectLayers(Repository.Read(ProjectLayers.Page).Text.Replace(text, replacement, StringComparison.Ordinal));

        Assert.Contains(
            layers.Find(Repository.Read("src/ActorBroker.Objects/ActorBroker.Objects.csproj")),
            finding => $"{finding}".Contains(problem, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("<PackageReference Include=\"xunit\" Version=\"2.0.0\" />", 1)]
    [InlineData("<PackageReference Include=\"xunit\" VersionOverride=\"2.0.0\" />", 1)]
    [InlineData("<PackageReference Include=\"xunit\" />", 0)]
    public void A_version_in_a_project_is_found(string content, int count) =>
        Assert.Equal(count, ProjectFiles.StrayVersions(new SourceFile("src/X/X.csproj", $"<Project>{content}</Project>")).Count());

    [Theory]
    [InlineData("src/ActorBroker.Log/A.cs", "using Akka.Event;", 1)]
    [InlineData("src/ActorBroker.Raft/A.cs", "using ActorBroker.Kafka;", 1)]
    [InlineData("src/ActorBroker.Raft/RaftCore.cs", "using Akka.Actor;", 1)]
    [InlineData("src/ActorBroker.Raft/RaftCore.cs", "using System.IO;", 1)]
    [InlineData("src/ActorBroker.Raft/RaftCore.cs", "using System.Collections.Immutable;", 0)]
    [InlineData("src/ActorBroker/Replication/PeerLinkActor.cs", "using Akka.Actor;", 0)]
    [InlineData("src/ActorBroker/Replication/Quorum.cs", "using ActorBroker.Partitions;", 1)]
    [InlineData("src/ActorBroker/Partitions/A.cs", "using static ActorBroker.Sessions.B;", 1)]
    [InlineData("src/ActorBroker/Partitions/A.cs", "using ActorBroker.Controller;", 1)]
    [InlineData("src/ActorBroker/Controller/A.cs", "using ActorBroker.Partitions;", 0)]
    [InlineData("src/ActorBroker/Controller/Replication/A.cs", "var x = new ActorBroker.Groups.B();", 1)]
    [InlineData("src/ActorBroker/Groups/A.cs", "namespace ActorBroker.Controller;", 1)]
    [InlineData("src/ActorBroker/Unheard/A.cs", "", 1)]
    [InlineData("src/ActorBroker/A.cs", "using ActorBroker.Sessions;", 0)]
    [InlineData("src/ActorBroker.Log/A.cs", "using ActorBroker.Log.Files;", 0)]
    [InlineData("src/ActorBroker.Cli/Bench/A.cs", "using ActorBroker.Cli.Commands;", 1)]
    [InlineData("src/ActorBroker.Cli/Commands/A.cs", "using ActorBroker.Cli.Bench;", 0)]
    [InlineData("src/ActorBroker.Connect/A.cs", "using ActorBroker.Connect.Sql;", 0)]
    [InlineData("src/ActorBroker.WebConsole/Unheard/A.cs", "", 1)]
    public void An_import_upwards_is_found(string path, string code, int count) =>
        Assert.Equal(count, Layers.Find(new SourceFile(path, $"using System;\n{code}\n")).Count());

    [Theory]
    [InlineData("src/X/A.cs", "var a = \"__schemas\";", 1)]
    [InlineData("src/X/A.cs", "var a = $\"{name}-dead-letters\";", 1)]
    [InlineData("src/X/A.cs", "var a = $\"{group}.retry\";", 1)]
    [InlineData("src/X/A.cs", "var a = \"deliver-at\"u8;", 1)]
    [InlineData("src/X/A.cs", "// \"__schemas\"", 0)]
    [InlineData("src/X/A.cs", "var a = new Command(\"dead-letters\");", 0)]
    [InlineData("src/ActorBroker.Shared/Names/InternalNames.cs", "var a = \"__\";", 0)]
    public void Duplicated_stored_name_is_found(string path, string code, int count) =>
        Assert.Equal(count, StoredNames.Duplicates(new SourceFile(path, code)).Count());

    [Theory]
    [InlineData("[a](b.md)", 1)]
    [InlineData("[a](../here.md#part)", 0)]
    [InlineData("[a](#part) [b](https://example.org/x) `[c](d.md)`", 0)]
    public void A_dead_link_is_found(string text, int count) =>
        Assert.Equal(count, Writing.DeadLinks(new SourceFile("src/X/README.md", text), path => path == "src/here.md").Count());

    [Theory]
    [InlineData("see /" + "tmp/x for more", 1)]
    [InlineData("/" + "home/me/project", 1)]
    [InlineData("https://example.org/work/it", 0)]
    [InlineData("src/work/it", 0)]
    public void A_machine_path_is_found(string text, int count) =>
        Assert.Equal(count, Writing.MachinePaths(new SourceFile("README.md", text)).Count());

    private static string Lines(int count) => string.Concat(Enumerable.Repeat("    A();\n", count));
}
