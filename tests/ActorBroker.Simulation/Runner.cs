using ActorBroker.Simulation.Generators;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation;

/// <summary>Runs scenarios and scripts, prints their results, and tells new failures from expected ones.</summary>
/// <remarks>The methods return the number of failures.</remarks>
internal sealed class Runner(Options options)
{
    private const int ProblemsShown = 10, RunsToReportCoverage = 10, RunsToRequireFullCoverage = 300;

    public int RunScenario(Func<int, int, Trace, IScenario> create) =>
        options.Limit(options.SeedsFrom(1)).Sum(seed => Show(seed, trace => create(seed, options.Nodes, trace)).Problems.Count);

    public int RunFullLoad(bool isTiered)
    {
        var bug = Enum.TryParse<InjectedBug>(options.Text("--lie") ?? nameof(InjectedBug.None), ignoreCase: true, out var named)
            ? named
            : throw options.Invalid("--lie", $"one of {string.Join(", ", Enum.GetNames<InjectedBug>())}");
        var (failures, coverage) = (0, new Coverage());
        foreach (var seed in options.Limit(options.SeedsFrom(1)))
        {
            var script = FullLoadScript.Of(seed, options.Nodes, options.Length, bug, isTiered);
            var run = Show(script);
            if (bug != InjectedBug.None && run.Violations.Count > 0) return 1;
            failures += run.Violations.Count > 0 ? Shrink(script, run) : 0;
            coverage.AddRun(run.Coverage);
        }

        // Some states need three nodes.
        var isComplete = coverage.Runs >= RunsToRequireFullCoverage && options.Nodes >= 3;
        return failures + Require(coverage, Enum.GetValues<RareState>().Where(state => isComplete && state < RareState.CutInReplay));
    }

    /// <param name="statesOf">The states that a number of runs must reach.</param>
    public int RunGenerated(
        Func<int, IEnumerable<Script>> generate, PairCoverage? pairs = null, Func<int, IEnumerable<RareState>>? statesOf = null)
    {
        var expected = options.ExpectsFailures ? StoredScript.Read(StoredScript.ExpectedFailures) : [];
        var (runs, failed, unexpected, coverage) = (0, 0, 0, new Coverage());
        foreach (var generated in options.Limit(options.SeedsFrom(1).SelectMany(generate)))
        {
            var (script, run) = (generated, Show(generated));
            (runs, failed) = (runs + 1, failed + Math.Sign(run.Violations.Count));
            pairs?.Add(run.Taken);
            coverage.AddRun(run.Coverage);

            // A known fault must not hide a new one, so the script has to pass without the steps that trigger it.
            while (expected.Find(each => TriggersOf(each, script with { Steps = run.Taken }, run).Length > 0) is { } known)
            {
                Console.WriteLine($"  repeating it without the trigger of: {known.Script.Name}");
                script = script.Without(TriggersOf(known, script, run));
                run = Quietly(script);
            }

            unexpected += run.Violations.Count > 0 ? Shrink(script, run) : 0;
        }

        if (pairs is not null && runs >= RunsToReportCoverage) Console.WriteLine(pairs);
        Console.WriteLine($"{runs} scripts: {runs - failed} passed, {failed - unexpected} failed as expected, {unexpected} failed");
        return unexpected + (statesOf is null ? 0 : Require(coverage, statesOf(runs)));
    }

    /// <summary>A script with a <c>fails</c> line must still fail in that way, so that the list of expected failures stays true.</summary>
    public int RunStored(string path)
    {
        var all = StoredScript.Read(path) is [_, ..] read ? read : throw new ScriptException($"{path} has no script");
        var (runs, failures) = (0, 0);
        foreach (var stored in options.Limit(all))
        {
            foreach (var script in options.SeedsFrom(stored.Script.Seed).Select(seed => stored.Script with { Seed = seed }))
            {
                var run = Show(script);
                runs++;
                if (run is { Violations: [], Skipped: [var skipped, ..] }) throw new ScriptException($"{script.Name}: {skipped}");
                if (stored.Fails.Count == 0)
                {
                    failures += run.Violations.Count > 0 ? Shrink(script, run) : 0;
                }
                else if (TriggersOf(stored, script, run).Length == 0)
                {
                    Console.WriteLine("  FAILED: its `fails` and `when` lines do not match. If it is fixed, move it to regressions.txt.");
                    failures++;
                }
            }
        }

        Console.WriteLine($"{runs} scripts: {runs - failures} as expected, {failures} failed");
        return failures;
    }

    private static int Require(Coverage coverage, IEnumerable<RareState> states)
    {
        RareState[] missed = [.. coverage.Missed.Intersect(states)];
        if (coverage.Runs >= RunsToReportCoverage) Console.WriteLine(coverage);
        if (missed.Length > 0) Console.WriteLine($"never reached in {coverage.Runs} runs: {string.Join(", ", missed)}");
        return missed.Length;
    }

    private static Step[] TriggersOf(StoredScript known, Script script, ScriptRun run) => known.TriggersIn(script, run.Violations);

    private int Shrink(Script script, ScriptRun run)
    {
        var first = run.Violations[0];
        if (options.Shrinks)
        {
            script = Shrinker.Shrink(script, shorter => Quietly(shorter).Violations
                .Exists(each => each.Kind == first.Kind && each.IsBeyondBudget == first.IsBeyondBudget));
            run = Quietly(script);
        }

        var symptoms = run.Problems.Take(ProblemsShown).Select(problem => $"# {problem.ReplaceLineEndings("\n# ")}");
        Console.WriteLine($"  FAILED. Save this script to run it with --script:\n{script}\n{string.Join('\n', symptoms)}\n");
        return 1;
    }

    private ScriptRun Quietly(Script script)
    {
        using var trace = new Trace(null);
        var run = new ScriptRun(script, trace);
        try
        {
            run.Run(options.Timeout);
        }
        catch (Exception failure) when (failure is TimeoutException or InvalidOperationException)
        {
            // No seed leads straight to a shortened script.
            Console.WriteLine($"  FAILED. This script stops the simulation:\n{script}\n");
            throw;
        }

        return run;
    }

    private ScriptRun Show(Script script) => Show(script.Seed, trace => new ScriptRun(script, trace));

    private T Show<T>(int seed, Func<Trace, T> create)
        where T : IScenario
    {
        using var trace = new Trace(options.Text("--trace")) { Log = options.Text("--logs") is null ? null : [] };
        var run = create(trace);
        run.Run(options.Timeout);
        Console.WriteLine(string.Join("\n  ", run.Problems.Take(ProblemsShown).Prepend($"{run}")));
        if (trace.Log is { } log && run.Problems.Count > 0)
        {
            var folder = Directory.CreateDirectory(options.Text("--logs")!).FullName;
            File.WriteAllLines(Path.Combine(folder, $"{seed}-{trace.Hash()[..8]}.log"), [.. log, .. run.Problems]);
        }

        return run;
    }
}
