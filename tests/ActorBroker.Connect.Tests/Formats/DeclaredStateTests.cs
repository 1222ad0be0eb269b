using System.Reflection;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Formats;

/// <summary>The declared entries of connectors' state, found by reflection, so that a new one joins these tests.</summary>
public sealed class DeclaredStateTests
{
    private static readonly TopicPartition Orders = new("orders", 3);
    private static readonly Dictionary<string, long?> Ends = new() { [$"{Orders}"] = 10 };
    private static readonly object[] SampleKeys =
    [
        "KEY", Orders, (Orders, "TARGET"), (SinkLoss.Damaged, Orders), ("TOPIC", "TARGET"), ("CONNECTOR", "TOPIC", "TARGET"),
        new Loss(LossCause.Keys, "TABLE"),
    ];

    /// <summary>The owners whose entries are a sink's notes.</summary>
    private static readonly string[] OwnersOfNotes =
    [
        ".Sql.", ".Stores.", ".Search.", ".Lake.", nameof(DecimalKeys), nameof(LastKeys), nameof(SinkInput), nameof(TopicModes), "Indexes",
        "TargetNotes",
    ];

    [Fact]
    public void Entries_keep_their_names_and_lifetimes()
    {
        var actual = Declarations().Select(each => $"{each.Name}: {each.Lifetime}")
            .Concat(Enum.GetValues<LossCause>().Select(cause => KnownLosses.Of(cause, "TABLE").Name))
            .Concat(Enum.GetValues<SinkLoss>().Select(cause => SinkState.Losses[(cause, Orders)].Name));

        var expected = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Formats", "Golden", "state.txt"));

        // A name that changes would lose its entry. A new one must mean nothing to the last release, which keeps or ignores it.
        Assert.Empty(expected.Except(actual));
        Assert.True(!actual.Except(expected).Any(), $"state.txt lacks:\n{string.Join('\n', actual.Except(expected))}");
    }

    [Fact]
    public void A_restore_keeps_exactly_the_entries_of_a_sink_that_are_declared_to_survive_it()
    {
        var ofSinks = Declarations().Where(each => IsNote(each.Owner) || each.Owner.Contains(nameof(SinkState))).ToList();

        Assert.Contains(ofSinks, each => each.Lifetime == StateLifetime.UntilRestore && IsNote(each.Owner));
        Assert.All(ofSinks, each =>
        {
            var name = IsNote(each.Owner) ? SinkState.Notes[each.Name].Name : each.Name;
            var state = StoredState.Empty.With(new StateChanges { [name] = "1" });
            Assert.Equal(each.Lifetime == StateLifetime.UntilRestore, SinkState.AfterRestore(state, Ends).IsEmpty);
        });

        static bool IsNote(string owner) => OwnersOfNotes.Any(owner.Contains);
    }

    [Fact]
    public void A_restore_moves_a_sink_back_to_the_end_of_its_partition_and_keeps_what_it_does_not_know()
    {
        var state = StoredState.Empty.With(new StateChanges
        {
            ["orders-3"] = "12",
            ["orders-4"] = "12",
            ["truncated orders-3"] = "12",
            ["note batch-1 in progress"] = "a custom sink's",
            ["of a later release"] = "x",
        });

        Assert.Equal(state.With(SinkState.Next[Orders], 10).Texts, SinkState.AfterRestore(state, Ends).Texts);
    }

    [Theory]
    [InlineData("alarm stopped *", "stopped", "*")]
    [InlineData("alarm keys public.order items", "keys", "public.order items")]
    [InlineData("alarm damaged-3 orders", "damaged-3", "orders")]
    [InlineData("alarm groups", "", "groups")]
    public void A_loss_is_read_from_its_name_and_gives_it_back(string name, string cause, string subject)
    {
        Assert.True(KnownLosses.All.TryParse(name, out var loss));
        Assert.Equal((cause, subject, name), (loss.Cause, loss.Subject, KnownLosses.All[loss].Name));
    }

    /// <returns>Each declaration with the name of a sample entry, which it must recognize.</returns>
    private static IEnumerable<(string Owner, string Name, StateLifetime Lifetime)> Declarations()
    {
        var fields = typeof(Connector).Assembly.GetTypes().Concat(typeof(SinkState).Assembly.GetTypes())
            .SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(field => field.FieldType.IsAssignableTo(typeof(IStateDeclaration)));
        foreach (var field in fields)
        {
            var declaration = (IStateDeclaration)field.GetValue(null)!;
            var entry = SampleKeys.Select(key => field.FieldType.GetProperty("Item", [key.GetType()])?.GetValue(declaration, [key]))
                .FirstOrDefault(each => each is not null) ?? declaration;
            var name = (string)entry.GetType().GetProperty(nameof(StateEntry<>.Name))!.GetValue(entry)!;
            Assert.True(declaration.Declares(name), name);
            yield return ($"{field.DeclaringType}.{field.Name}", name, declaration.Lifetime);
        }
    }
}
