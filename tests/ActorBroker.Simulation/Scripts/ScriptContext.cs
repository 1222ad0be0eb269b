using ActorBroker.Backup;
using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Workload;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Scripts;

/// <summary>What the steps and checks of one run share.</summary>
internal sealed class ScriptContext(VirtualWorld world, VirtualNetwork network, SimulatedCluster cluster)
{
    /// <summary>How long a step waits for a cluster that may be unavailable.</summary>
    public static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(8);

    public VirtualWorld World => world;

    public VirtualNetwork Network => network;

    public SimulatedCluster Cluster => cluster;

    public FaultBudget Budget { get; } = new(cluster.Nodes);

    public List<TopicModel> Topics { get; } = [];

    /// <summary>The topics that have left <see cref="Topics"/> until an operator undoes a mistake.</summary>
    public List<TopicModel> Trashed { get; } = [];

    /// <summary>What has been observed, and not yet judged.</summary>
    public List<Symptom> Symptoms { get; } = [];

    /// <summary>The steps that had nothing to act on, with the reasons. In a script that a person wrote, each is a mistake.</summary>
    public List<string> Skipped { get; } = [];

    /// <summary>A real directory for backups, which the run deletes at its end.</summary>
    public Lazy<DirectoryInfo> Scratch { get; } = new(() => Directory.CreateTempSubdirectory("actorbroker-simulation-"));

    public void Report(SymptomKind kind, string subject, string text) => Symptoms.Add(new(kind, subject, text));

    /// <returns>Whether the step has to be skipped.</returns>
    public bool SkipIf(bool condition, Step step, string reason)
    {
        if (condition) Skipped.Add($"`{step}` does nothing: {reason}");
        return condition;
    }

    /// <summary>The topics that a step's first argument names.</summary>
    public List<TopicModel> TopicsOf(Step step) =>
        TopicsOf(step[0]) is var found && SkipIf(found.Count == 0, step, "there is no such topic") ? [] : found;

    /// <param name="name">A topic, or <c>*</c> for all.</param>
    public List<TopicModel> TopicsOf(string name) => Topics.FindAll(topic => name == "*" || topic.Name == name);

    /// <summary>The nodes that an argument names: a list such as <c>1,3</c>, or <c>*</c> for all.</summary>
    public Node[] NodesOf(Step step, int argument = 0) => step[argument] == "*" ? cluster.Nodes :
    [
        .. step[argument].Split(',').Select(id => Array.Find(cluster.Nodes, node => $"{node.Id}" == id)
            ?? throw step.Invalid($"there is no node {id}; the cluster has 1 to {cluster.Nodes.Length}")),
    ];

    public Task PauseAsync(double seconds) => world.Pause(TimeSpan.FromSeconds(seconds));

    /// <summary>Waits for a condition, but not beyond a time of the world's clock.</summary>
    public async Task UntilAsync(TimeSpan deadline, Func<bool> condition)
    {
        while (world.Now < deadline && !condition()) await PauseAsync(0.5);
    }

    /// <summary>Runs a client's call. After the timeout, the call continues unobserved.</summary>
    /// <returns>Why it failed, or null.</returns>
    public async Task<string?> TryAsync(TimeSpan timeout, Func<Task> call)
    {
        try
        {
            var running = call();
            if (await Task.WhenAny(running, world.Pause(timeout)) != running) return $"no result after {timeout.TotalSeconds:0} s";
            await running;
            return null;
        }
        catch (Exception failure) when (failure is BrokerException or BackupException or NodeStartException)
        {
            world.AddTrace("change", failure.GetType().Name, failure.Message);
            return failure.Message;
        }
    }

    /// <summary>Runs a call that has to succeed.</summary>
    /// <returns>Whether it did. Otherwise it is reported.</returns>
    public async Task<bool> RequireAsync(string subject, string what, TimeSpan timeout, Func<Task> call)
    {
        var failure = await TryAsync(timeout, call);
        if (failure is not null) Report(SymptomKind.Stop, subject, $"{what} fails: {failure}");
        return failure is null;
    }
}
