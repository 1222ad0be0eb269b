namespace ActorBroker.Simulation.Scripts;

/// <summary>Removes the steps and options of a script that its failure does not need.</summary>
internal static class Shrinker
{
    /// <param name="fails">Runs a script, and tells whether it still has the symptom.</param>
    public static Script Shrink(Script script, Predicate<Script> fails)
    {
        // Whole topics and whole kinds of steps go first, because they are spread over the script.
        var subjects = script.Steps.Where(step => step.Verb == "topic").Select(step => step[0])
            .Concat(script.Steps.Skip(1).CountBy(step => step.Verb).Where(verb => verb.Value > 2).Select(verb => verb.Key));
        foreach (var subject in subjects)
        {
            TryWithout([.. script.Steps.Skip(1).Where(step => step.Words.Take(2).Contains(subject))]);
        }

        for (var size = Math.Max(1, script.Steps.Count / 3); size > 0; size /= 2)
        {
            foreach (var chunk in script.Steps.Skip(1).Chunk(size).Reverse()) TryWithout(chunk);
        }

        for (var at = 0; at < script.Steps.Count; at++)
        {
            RemoveOptions(at, [.. script.Steps[at].Options]);
        }

        return script;

        void RemoveOptions(int at, string[] options)
        {
            var shorter = options.Aggregate(script.Steps[at], (step, option) => step.Without(option));
            if (options.Length > 0 && !Try(script with { Steps = [.. script.Steps.Select((step, i) => i == at ? shorter : step)] })
                && options.Length > 1)
            {
                RemoveOptions(at, options[..(options.Length / 2)]);
                RemoveOptions(at, options[(options.Length / 2)..]);
            }
        }

        bool TryWithout(Step[] steps) => steps.Length > 0 && Try(script.Without(steps));

        bool Try(Script shorter)
        {
            var isKept = fails(shorter);
            script = isKept ? shorter : script;
            return isKept;
        }
    }
}
