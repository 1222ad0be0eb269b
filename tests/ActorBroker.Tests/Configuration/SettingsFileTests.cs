using System.Text;

namespace ActorBroker.Tests.Configuration;

/// <summary>Settings files as operators, editors and other systems write them.</summary>
public sealed class SettingsFileTests : IDisposable
{
    private const string Settings = "broker {\n  # für alle\n  rack = \"größer\"\n}\n";
    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-settings-").FullName;

    public static TheoryData<string, Encoding, string> Readable => new()
    {
        { "UTF-8", new UTF8Encoding(false), Settings },
        { "UTF-8 with a byte-order mark", new UTF8Encoding(true), Settings },
        { "UTF-16", Encoding.Unicode, Settings },
        { "UTF-16, big end first", Encoding.BigEndianUnicode, Settings },
        { "lines of Windows", new UTF8Encoding(false), Settings.ReplaceLineEndings("\r\n") },
        { "lines of old", new UTF8Encoding(false), Settings.ReplaceLineEndings("\r") },
    };

    public static TheoryData<string, byte[], string> Unreadable => new()
    {
        { "another code page", Encoding.Latin1.GetBytes(Settings), "line 3: this is not UTF-8" },
        { "UTF-16 without a mark", new UnicodeEncoding(false, false).GetBytes(Settings), "not text in UTF-8" },
        { "far too much", new byte[300_000].Select(_ => (byte)'#').ToArray(), "larger than 256k" },
    };

    [Theory]
    [MemberData(nameof(Readable))]
    public void File_is_read_in_any_text_encoding(string name, Encoding encoding, string text)
    {
        Assert.NotEmpty(name);
        File.WriteAllText(At("my.hocon"), text, encoding);
        Assert.Equal("größer", Read("my.hocon").Rack);
    }

    [Theory]
    [MemberData(nameof(Unreadable))]
    public void Binary_file_is_reported_by_name(string name, byte[] content, string message)
    {
        Assert.NotEmpty(name);
        File.WriteAllBytes(At("my.hocon"), content);
        Assert.Contains(message, Refused("my.hocon"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_file_leaves_the_defaults()
    {
        File.WriteAllText(At("my.hocon"), "");
        Assert.Equal(9092, Read("my.hocon").Kafka.Listeners[0].Port);
    }

    [Fact]
    public void Directory_or_missing_file_is_reported_by_name()
    {
        Assert.EndsWith("it is a folder. Name the file of settings in it.", Refused("."), StringComparison.Ordinal);
        Assert.Contains("gone.hocon cannot be read: Could not find", Refused("gone.hocon"), StringComparison.Ordinal);
    }

    [Fact]
    public void Files_include_others_but_not_themselves()
    {
        Directory.CreateDirectory(At("parts"));
        File.WriteAllText(At("my.hocon"), "rack = outer\nbroker { include \"parts/one.hocon\", node-id = 2 }");
        File.WriteAllText(At("parts/one.hocon"), "include \"two.hocon\"\nnode-id = 1\nrack = ${name}-${rack}");
        File.WriteAllText(At("parts/two.hocon"), "name = two\nrack = inner");
        Assert.StartsWith("two.hocon line 1: broker.name is unknown.", Refused("my.hocon"), StringComparison.Ordinal);

        File.WriteAllText(At("parts/two.hocon"), "rack = inner");
        File.WriteAllText(At("parts/one.hocon"), "include \"two.hocon\"\nnode-id = 1\nrack = my-${rack}");
        var settings = Read("my.hocon");
        Assert.Equal((2, "my-inner"), (settings.NodeId.Value, settings.Rack));

        File.WriteAllText(At("parts/two.hocon"), "\ninclude \"../my.hocon\"");
        Assert.Equal("two.hocon line 2: include \"../my.hocon\": the file includes itself", Refused("my.hocon"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string At(string name) => Path.Combine(_folder, name);

    private string Refused(string name) => Assert.Throws<NodeStartException>(() => Read(name)).Message;

    private BrokerSettings Read(string name) =>
        BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions { IsEmbedded = false, ConfigFile = At(name) }));
}
