namespace ActorBroker.Benchmarks.Cluster;

/// <summary>Results and their goals. Each is printed when it is added, and all as a table at the end.</summary>
internal sealed class ResultTable
{
    private readonly List<(string What, string Goal, string Result)> _rows = [];

    /// <param name="goal">Empty if there is none.</param>
    public void Add(string what, string goal, string result)
    {
        _rows.Add((what, goal, result));
        Console.WriteLine($"{what}: {result}");
    }

    public void Print()
    {
        Console.WriteLine();
        Console.WriteLine("| what | goal | measured |");
        Console.WriteLine("| --- | --- | --- |");
        foreach (var (what, goal, result) in _rows)
        {
            Console.WriteLine($"| {what} | {goal} | {result} |");
        }
    }
}
