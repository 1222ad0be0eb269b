using System.Globalization;

namespace ActorBroker.Fire;

/// <summary>What a run does.</summary>
/// <param name="Time">How long things happen to the nodes. Start, calm before and after, and comparisons come on top: some five minutes.</param>
/// <param name="Seed">Decides what happens, to which node and for how long; not how the operating system schedules them.</param>
internal sealed record FirePlan(TimeSpan Time, int Seed)
{
    public const int Nodes = 5;

    /// <summary>Part of the name of the faults that happen, to look for the cause of one thing; empty: all.</summary>
    public string Only { get; init; } = "";

    /// <summary>Divides the rate of every load. At 1, the run keeps two cores busy.</summary>
    public int Slowdown { get; init; } = 1;

    /// <summary>Nothing happens for so long, before and after, so that the nodes can be compared with themselves.</summary>
    public TimeSpan Calm { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>After whatever has happened, all replicas are in sync again within this time.</summary>
    public TimeSpan HealedWithin { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Null: these are no options.</summary>
    public static FirePlan? Parse(string[] args)
    {
        var plan = new FirePlan(TimeSpan.FromMinutes(60), Environment.ProcessId);
        foreach (var pair in args.Chunk(2))
        {
            if (pair is ["--only", var only])
            {
                plan = plan with { Only = only };
                continue;
            }

            if (pair is not [var name, var text] || !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                return null;
            }

            switch (name)
            {
                case "--minutes":
                    plan = plan with { Time = TimeSpan.FromMinutes(number) };
                    break;
                case "--seed":
                    plan = plan with { Seed = number };
                    break;
                case "--slowdown" when number > 0:
                    plan = plan with { Slowdown = number };
                    break;
                default:
                    return null;
            }
        }

        return plan;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"--minutes {Time.TotalMinutes:0} --seed {Seed} --slowdown {Slowdown}{(Only.Length == 0 ? "" : $" --only {Only}")}");
}
