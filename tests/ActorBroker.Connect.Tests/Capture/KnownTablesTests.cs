using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Tests.Capture;

public sealed class KnownTablesTests
{
    private const string Columns = """ "columns":[{"name":"pin","number":2,"latestName":"pin","isExcluded":false}]""";
    private const string Stamped = $$"""{"table":7,"lineage":"old",{{Columns}},"stamp":"altered 5"}""";
    private const string Gone = $$"""{"table":6,"lineage":"new",{{Columns}},"stamp":null,"isGone":true,"isFollowed":true}""";
    private const string Guess = $$"""{"table":0,"lineage":"old",{{Columns}},"stamp":null,"from":"s.other","isGuess":true}""";
    private static readonly SourceTable Cards = new(0, "s", "cards");

    [Theory]
    [InlineData(Stamped, "altered 5|9", true), InlineData(Stamped, "altered 55|9", false)]
    [InlineData($"[{Gone},{Stamped}]", "altered 5|9", true), InlineData($"[{Gone},{Guess}]", "altered 5|9", false)]
    public void Offsets_of_an_earlier_version_keep_their_meaning(string offset, string stamp, bool isIdentified)
    {
        var known = Open("new", offset, stamp);

        Assert.Equal(isIdentified, known.Identify(Cards) is not null);
        Assert.Equal(!isIdentified, known.All.Any(known.IsLost));
    }

    [Theory]
    [InlineData("altered 8|9", false), InlineData("altered 8|3", true)]
    public void Another_server_explains_a_new_time_but_no_new_columns(string stamp, bool isChanged)
    {
        var known = Open("old", Stamped, "altered 6|9");
        Assert.Empty(known.Changed);
        known.Observe([]);

        known.TouchAll();
        known.Stamps[$"{Cards}"] = stamp;

        Assert.Equal(isChanged, known.Changed.Any());
    }

    private static KnownTables Open(string lineage, string offset, string stamp) =>
        new(lineage, new(StoredState.Empty.With(new StateChanges { [$"lasting columns {Cards}"] = offset })), hasIds: false)
        {
            Stamps = { [$"{Cards}"] = stamp },
        };
}
