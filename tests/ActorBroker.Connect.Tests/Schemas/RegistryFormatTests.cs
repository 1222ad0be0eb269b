using System.Text;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Connect.Tests.Schemas;

/// <summary>The records of <c>__schemas</c> are a stored format: add lines to the fixture, and never change one.</summary>
public sealed class RegistryFormatTests
{
    private static readonly (string Key, string Value)[] Fixture =
    [
        ("change/a", """{"change":"level","subject":"s","level":"FULL","setting":"mode","value":"IMPORT","number":0}"""),
        ("text/b", """{"type":"JSON","schema":"{}","references":[],"fingerprint":"x"}"""),
        ("change/b", """{"change":"added","subject":"s","version":3,"id":1042,"number":1}"""),
        ("imported/c", """{"type":"JSON","schema":"true","references":[],"fingerprint":"y"}"""),
        ("change/imported/c", """{"change":"added","subject":"s","version":1,"id":7,"user":"ada","number":2}"""),
        ("change/d", """{"change":"level","setting":"normalize","value":"true","number":3}"""),
        ("change/e", """{"change":"level","subject":"s","level":"FULL","setting":"mode","number":4}"""),
    ];

    [Fact]
    public void Stored_modes_settings_and_imports_are_read()
    {
        var state = StateOf(Fixture);

        Assert.Equal(("IMPORT", "READWRITE"), (RegistryModes.Of(StateOf(Fixture[..1]), "s"), RegistryModes.Of(state, "s")));
        Assert.Equal([(1, 7), (3, 1042)], state.All(withDeleted: false).Select(each => (each.Version, each.Id)));
        Assert.Equal(("true", "{}", 1043), (state.Text(7).Schema, state.Text(1042).Schema, state.NextId));
        Assert.Equal(("FULL", "true"), (state.LevelOf("s"), state.SettingOf("s", "normalize")));
    }

    /// <summary>Modes and imports are stored as the change types "level" and "added", which release 1.0.0 can read. A mode change repeats
    /// the subject's compatibility level, because release 1.0.0 would otherwise clear that level.</summary>
    [Fact]
    public void Modes_and_imports_are_written_as_in_the_fixture()
    {
        Assert.Equal(Fixture[4].Value, TextOf(new VersionAdded("s", 1, 7, "ada") { Number = 2, IsImported = true }));
        Assert.Equal(Fixture[6].Value, TextOf(StateOf(Fixture[..6]).ChangeOf("s", "mode", null)! with { Number = 4 }));
    }

    private static string TextOf(RegistryChange change) => Encoding.UTF8.GetString(RegistryJson.Write(change));

    private static RegistryState StateOf((string Key, string Value)[] records) =>
        records.Aggregate(new RegistryState(), (state, record) => state.After(record.Key, Encoding.UTF8.GetBytes(record.Value)));
}
