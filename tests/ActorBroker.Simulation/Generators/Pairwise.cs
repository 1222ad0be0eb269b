namespace ActorBroker.Simulation.Generators;

/// <summary>Chooses few combinations in which every two choices of different subjects meet.</summary>
internal static class Pairwise
{
    /// <returns>For each combination, the choice of each subject.</returns>
    public static List<Dictionary<string, string>> Cover(IReadOnlyDictionary<string, string[]> subjects, Random random)
    {
        var choices = subjects.SelectMany(subject => subject.Value, (subject, value) => (subject.Key, Value: value)).ToArray();
        var pairs = random.Shuffled(from one in choices from other in choices where one.Key != other.Key select (One: one, Other: other));
        var open = pairs.ToHashSet();
        List<Dictionary<string, string>> rows = [];

        // The pairs of the largest subjects decide the number of rows, so they go first.
        var starts = pairs.OrderByDescending(pair => subjects[pair.One.Key].Length * subjects[pair.Other.Key].Length);
        foreach (var (one, other) in starts.Where(open.Contains))
        {
            List<(string Key, string Value)> row = [one, other];
            foreach (var subject in random.Shuffled(subjects.Keys.Except([one.Key, other.Key])))
            {
                var candidates = random.Shuffled(subjects[subject].Select(value => (subject, value)));
                row.Add(candidates.MaxBy(candidate => row.Count(chosen => open.Contains((chosen, candidate)))));
            }

            open.ExceptWith(row.SelectMany(_ => row, ValueTuple.Create));
            rows.Add(row.ToDictionary());
        }

        return rows;
    }
}
