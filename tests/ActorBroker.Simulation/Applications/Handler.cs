using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Applications;

/// <summary>The application's own code, which all members share. It knows a record by its key.</summary>
internal sealed class Handler(VirtualWorld world)
{
    private static readonly TimeSpan WorkMax = TimeSpan.FromMilliseconds(4);

    /// <summary>What the next calls do beyond their work: how long they take, and whether they then throw.</summary>
    private readonly Queue<(TimeSpan Delay, bool Throws)> _next = [];

    public HashSet<string> Processed { get; } = [];

    /// <summary>When the last call that was slow or threw has ended, or will.</summary>
    public TimeSpan DisturbedUntil { get; private set; }

    public bool HasPlans => _next.Count > 0;

    /// <param name="after">The number of ordinary calls before that one.</param>
    public void Plan(int after, TimeSpan delay, bool throws)
    {
        for (var call = 0; call < after; call++) _next.Enqueue(default);
        _next.Enqueue((delay, throws));
    }

    public void ForgetPlans() => _next.Clear();

    public async Task HandleAsync(string key)
    {
        var (delay, throws) = Begin();
        await world.Pause(delay + world.UpTo(WorkMax));
        End(key, throws);
    }

    /// <summary>For code that cannot wait, and so is never slow.</summary>
    public void Handle(string key) => End(key, Begin().Throws);

    private (TimeSpan Delay, bool Throws) Begin()
    {
        if (_next.TryDequeue(out var call) && call != default && world.Now + call.Delay > DisturbedUntil)
        {
            DisturbedUntil = world.Now + call.Delay;
        }

        return call;
    }

    private void End(string key, bool throws)
    {
        world.AddTrace("handler", throws ? "throws at" : "processed", key);
        if (throws) throw new HandlerException(key);
        Processed.Add(key);
    }
}

internal sealed class HandlerException(string key) : Exception($"The handler fails at record {key}.")
{
    public static bool IsIn(Exception? failure) => failure is not null && (failure is HandlerException || IsIn(failure.InnerException));
}
