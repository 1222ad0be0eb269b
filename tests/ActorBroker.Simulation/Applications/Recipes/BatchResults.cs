namespace ActorBroker.Simulation.Applications.Recipes;

/// <summary>A committed record of any topic.</summary>
internal sealed record Stored(int Partition, string Key, string Value, DateTimeOffset Time);

/// <summary>What a recipe must have done with its committed input, computed in one pass and without the libraries. Pure.</summary>
internal static class BatchResults
{
    public static readonly TimeSpan WindowSize = TimeSpan.FromSeconds(5);

    public static string Total(string subject, long count) => $"{subject}={count}";

    public static string Window(string key, DateTimeOffset start) => $"{key}@{start:s}";

    public static string Pair(string order, string user) => $"{order}+{user}";

    /// <param name="output">In the order of its offsets.</param>
    /// <returns>How the output differs from the batch computation, or null.</returns>
    public static string? CompareOutput(Recipe recipe, List<Stored> orders, List<Stored> users, IEnumerable<string> output)
    {
        List<string> expected = [.. Compute(recipe, orders, users)];

        // A total replaces the earlier ones of its subject.
        List<string> surplus = recipe is Recipe.Count or Recipe.Window
            ? [.. output.GroupBy(total => total.Split('=')[0], (_, totals) => totals.Last())]
            : [.. output];
        var missing = expected.FindAll(result => !surplus.Remove(result));
        return missing.Count + surplus.Count == 0 ? null
            : $"of the {expected.Count} results of a batch computation, the output lacks {Some(missing)}, and has {Some(surplus)} more";
    }

    /// <param name="done">The successful calls, in their order. An order may be repeated.</param>
    /// <returns>The first promise that is not kept, or null.</returns>
    public static string? CompareCalls(Recipe recipe, List<Stored> orders, List<string> done, HashSet<string> deadLetters)
    {
        List<string> values = [.. orders.Select(order => order.Value).Distinct()];
        if (done.Union(deadLetters).Except(values).ToList() is [_, ..] invented)
        {
            return $"it has processed orders that were never committed: {Some(invented)}";
        }

        if (values.Except(done).Except(deadLetters).ToList() is [_, ..] lost)
        {
            return $"of {values.Count} orders, these are neither done nor dead letters: {Some(lost)}";
        }

        // Two partitioners put one key into two partitions, between which there is no order.
        return !recipe.KeepsKeyOrder() ? null : orders.Where(order => !deadLetters.Contains(order.Value))
            .GroupBy(order => (order.Key, order.Partition), order => order.Value)
            .Select(key => CompareOrder(key.Key.Key, [.. key.Distinct()], done)).FirstOrDefault(difference => difference is not null);
    }

    /// <summary>A restart may repeat orders, but none is done before its predecessor, and the last one has the last word.</summary>
    private static string? CompareOrder(string key, List<string> sent, List<string> done)
    {
        var calls = done.FindAll(sent.Contains);
        return calls.Distinct().SequenceEqual(sent) && calls[^1] == sent[^1] ? null
            : $"the orders of {key} were sent as [{string.Join(' ', sent)}], but done as [{string.Join(' ', calls)}]";
    }

    private static IEnumerable<string> Compute(Recipe recipe, List<Stored> orders, List<Stored> users) => recipe switch
    {
        Recipe.Count => orders.CountBy(order => order.Key).Select(each => Total(each.Key, each.Value)),
        Recipe.Window => orders.CountBy(order => Window(order.Key, order.Time.AddTicks(-(order.Time.UtcTicks % WindowSize.Ticks))))
            .Select(each => Total(each.Key, each.Value)),
        Recipe.TableJoin =>
            from order in orders
            let row = users.Where(user => user.Key == order.Key && user.Time <= order.Time).MaxBy(user => user.Time)
            where row is not null
            select Pair(order.Value, row.Value),
        Recipe.StreamJoin =>
            from order in orders
            join user in users on order.Key equals user.Key
            where (order.Time - user.Time).Duration() <= WindowSize
            select Pair(order.Value, user.Value),
        _ => orders.Select(order => order.Value),
    };

    private static string Some(List<string> all) =>
        all.Count == 0 ? "0" : $"{all.Count} ({string.Join(", ", all.Take(3))}{(all.Count > 3 ? ", …" : "")})";
}
