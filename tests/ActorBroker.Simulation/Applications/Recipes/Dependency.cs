using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Applications.Recipes;

/// <summary>The service that a recipe calls for each order, such as a database.</summary>
internal sealed class Dependency(VirtualWorld world)
{
    private static readonly TimeSpan WorkMax = TimeSpan.FromMilliseconds(20);

    private readonly HashSet<string> _failingOnce = [];
    private int _failuresPlanned;

    /// <summary>The orders of the calls that have succeeded, in the order of their ends.</summary>
    public List<string> Done { get; } = [];

    public TimeSpan DownUntil { get; set; }

    /// <summary>The next call fails, and its neighbours succeed.</summary>
    public void FailOnce() => _failuresPlanned++;

    /// <param name="caller">A call ends with its process.</param>
    public async Task CallAsync(string order, Machine caller)
    {
        var worked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.After(world.UpTo(WorkMax), caller, worked.SetResult);
        await worked.Task;
        Call(order);
    }

    /// <exception cref="HandlerException">It is down, or never accepts this order.</exception>
    public void Call(string order)
    {
        var fails = world.Now < DownUntil || Shop.IsPoison(order);
        if (!fails && _failuresPlanned > 0 && _failingOnce.Add(order)) (fails, _failuresPlanned) = (true, _failuresPlanned - 1);
        world.AddTrace("dependency", fails ? "fails at" : "has done", order);
        if (fails) throw new HandlerException(order);
        Done.Add(order);
    }
}
