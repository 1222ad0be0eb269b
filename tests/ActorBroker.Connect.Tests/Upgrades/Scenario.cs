namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>Some connectors, and what happens to them around each switch from one release to the other.</summary>
internal abstract class Scenario
{
    /// <summary>The connectors whose alarms the scenario provokes and checks itself.</summary>
    public virtual string[] ConnectorsWithAlarms => [];

    /// <summary>Creates the connectors, and waits for their snapshots.</summary>
    public abstract Task CreateAsync();

    /// <summary>Called while the node runs, and while it is down.</summary>
    public virtual Task ChangeAsync(Round round) => Task.CompletedTask;

    /// <summary>Waits for all changes so far, and checks that nothing else has arrived.</summary>
    public abstract Task CheckAsync();

    public virtual Task BeforeSwitchAsync() => Task.CompletedTask;

    public virtual Task WhileDownAsync() => Task.CompletedTask;

    public virtual Task AfterSwitchAsync() => Task.CompletedTask;
}
