using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Scripts;

/// <summary>The steps that scripts can take.</summary>
internal sealed class Verbs(ScriptContext run)
{
    private readonly SortedDictionary<string, (string Usage, Func<Step, Task> Act)> _all = new(StringComparer.Ordinal);

    /// <param name="usage">The verb, its arguments, and its options in brackets.</param>
    public void Add(string usage, Func<Step, Task> act) => _all.Add(usage.Split(' ')[0], (usage, act));

    /// <summary>Adds a step that takes no time, and whose first argument names nodes.</summary>
    public void AddForNodes(string usage, Action<Node, Step> act) => Add(usage, step =>
    {
        Array.ForEach(run.NodesOf(step), node => act(node, step));
        return Task.CompletedTask;
    });

    /// <summary>Adds a step whose first argument names topics. It runs for all of them at once.</summary>
    public void AddForTopics(string usage, Func<TopicModel, Step, Task> act) =>
        Add(usage, step => Task.WhenAll(run.TopicsOf(step).Select(topic => act(topic, step))));

    /// <exception cref="ScriptException">The verb or an option is unknown, or the number of arguments is wrong.</exception>
    public Func<Step, Task> Find(Step step)
    {
        if (!_all.TryGetValue(step.Verb, out var verb))
        {
            throw step.Invalid($"there is no such step. The steps are:{string.Concat(_all.Values.Select(each => $"\n  {each.Usage}"))}");
        }

        var usage = new Step(verb.Usage);
        var isValid = step.Words.Length - step.Options.Count() == usage.Words.Length - usage.Options.Count()
            && step.Options.Select(option => option.Split('=', 2)).All(option => Allows(option[0], option[1]));
        return isValid ? verb.Act : throw step.Invalid($"its form is `{verb.Usage}`");

        // A value in capitals is a placeholder.
        bool Allows(string name, string value) => usage.Text(step.Settings.ContainsKey(name) ? "[SETTING" : $"[{name}") is { } values
            && (char.IsUpper(values[0]) || values.TrimEnd(']').Split('|').Contains(value));
    }
}
