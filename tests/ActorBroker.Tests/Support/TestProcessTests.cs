using System.Diagnostics;

namespace ActorBroker.Tests.Support;

[Trait(Tier.Name, Tier.Integration)]
[Trait(Tier.Name, Tier.Gate)]
public sealed class TestProcessTests
{
    private const string Parent = "parent", Child = "child";
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);

    [SkippableFact]
    public async Task A_process_outlives_the_thread_that_started_it_and_ends_when_its_parent_is_killed()
    {
        Skip.If(OperatingSystem.IsMacOS(), "macOS cannot end a process with its parent");
        using var parent = TestProcess.Start(Role(Parent, redirectsOutput: true));
        string?[] running = [await NextLineAsync(), await NextLineAsync()];
        Assert.Equal([Child, Parent], running.Order());

        parent.Kill();

        // The child has inherited this pipe, which ends only when both have ended.
        Assert.Null(await NextLineAsync());

        Task<string?> NextLineAsync() => parent.StandardOutput.ReadLineAsync().WaitAsync(TimeLimit);
    }

    /// <summary>The program of both processes.</summary>
    internal static void Main(string[] args)
    {
        if (args is not [var role]) return;
        if (role == Parent)
        {
            var starter = new Thread(() => TestProcess.Start(Role(Child, redirectsOutput: false)).Dispose());
            starter.Start();
            starter.Join();
        }

        Console.WriteLine(role);
        using var never = new ManualResetEventSlim();
        never.Wait(2 * TimeLimit);
    }

    private static ProcessStartInfo Role(string role, bool redirectsOutput) =>
        new("dotnet", ["exec", typeof(TestProcessTests).Assembly.Location, role])
        {
            RedirectStandardOutput = redirectsOutput,

            // A killed process would leave its diagnostics files behind.
            Environment = { ["DOTNET_EnableDiagnostics"] = "0" },
        };
}
