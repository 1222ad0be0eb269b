using System.Collections.Immutable;

namespace ActorBroker.Connect.Tests.Upgrades;

internal sealed record Item(int Id, string Name)
{
    public static readonly string[] Regions = ["north", "south"];

    public string Region => RegionOf(Id);

    public string Email => $"{Id}@example.org";

    public static string RegionOf(int id) => Regions[id % 3 == 0 ? 0 : 1];

    public override string ToString() => $"{Id}|{Name}";
}

/// <summary>One delete, one update and one insert.</summary>
internal sealed record Round(int Number)
{
    public int DeletedId => 10 + Number;

    public Item Updated => new(Number, "updated");

    public Item Inserted => new(100 + Number, "inserted");
}

/// <summary>The model of a table that every source has. No row changes twice, so a source that sees only current rows publishes the same
/// events as one that reads a log.</summary>
internal sealed class Items
{
    public static readonly ImmutableList<Item> Initial = [.. Enumerable.Range(1, 20).Select(id => new Item(id, "initial"))];

    public ImmutableList<Round> Rounds { get; private set; } = [];

    public IEnumerable<Item> Rows => Rounds.Aggregate(Initial, (rows, round) =>
        rows.RemoveAll(row => row.Id == round.DeletedId || row.Id == round.Updated.Id).Add(round.Updated).Add(round.Inserted));

    /// <summary>Every version that a row has had.</summary>
    public IEnumerable<Item> Versions => Initial.Concat(Rounds.SelectMany(round => (Item[])[round.Updated, round.Inserted]));

    public IEnumerable<ChangeEvent> Events => Initial.Select(row => new ChangeEvent("r", row.Id, row.Name)).Concat(
        Rounds.SelectMany(round => (ChangeEvent[])
            [new("d", round.DeletedId), new("u", round.Updated.Id, round.Updated.Name), new("c", round.Inserted.Id, round.Inserted.Name)]));

    public Round NextRound() => (Rounds = Rounds.Add(new(Rounds.Count + 1)))[^1];
}
