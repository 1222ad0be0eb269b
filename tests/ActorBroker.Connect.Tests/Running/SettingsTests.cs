using System.Text;
using ActorBroker.Connect.MySql;
using ActorBroker.Connect.Postgres;
using ActorBroker.Connect.Running;
using Npgsql;

namespace ActorBroker.Connect.Tests.Running;

public sealed class SettingsTests
{
    [Theory]
    [InlineData("pick=a,c", "{'a':1,'b':2,'_unchanged':['c','d']}", "{'a':1,'_unchanged':['c']}")]
    [InlineData("rename.a=b rename.b=a", "{'a':1,'b':2}", "{'b':1,'a':2}")]
    [InlineData("flatten=on mask=a_b,d", "{'a':{'b':1,'c':2},'d':{'e':3}}", "{'a_b':'***','a_c':2,'d':'***'}")]
    [InlineData(
        "mask=a", "{'before':{'a':1},'after':{'a':2},'op':'u','source':{}}",
        "{'before':{'a':'***'},'after':{'a':'***'},'op':'u','source':{}}")]
    [InlineData("mask=a,b?", "{'x':[{'A':1},{'a':null}],'B?':2}", "{'x':[{'A':'***'},{'a':null}],'B?':'***'}")]
    [InlineData("rename.a=b", "{'a':1,'b':2}", "two fields would have the name b")]
    [InlineData("mask=a", "{'a':1,'a':2}", "the value is not a JSON object")]
    [InlineData("mask=a", "{'b':'\\ud800'}", "the value is not a JSON object")]
    [InlineData("mask=a", "\0\0\0\0\u0001{'a':1}", "the value is not a JSON object: it looks like the schema registry")]
    public void Transforms_change_the_row_or_return_the_reason(string settings, string given, string expected)
    {
        byte[]? key = null, value = Batches.Bytes(given.Replace('\'', '"'));

        var problem = new Transforms(Batches.Context(".", settings.Split(' ')).Settings).Apply(ref key, ref value);

        Assert.StartsWith(expected, problem ?? Encoding.UTF8.GetString(value!).Replace('"', '\''), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("billing.retry")]
    [InlineData("billing.dead-letters")]
    [InlineData("billing.dead-letters.replayed")]
    [InlineData("other-dead-letters")]
    [InlineData("other-dead-letters.replayed")]
    [InlineData("__schemas")]
    public void A_sink_reads_retries_and_dead_letters_only_by_their_whole_names(string topic)
    {
        Assert.False(Sink("*").Reads(topic));
        Assert.False(Sink("billing.*,other*").Reads(topic));
        Assert.True(Sink($"*,{topic}").Reads(topic));
        Assert.True(Sink("*").Reads("billing.retry-rates"));
        Assert.False(Sink("*,sink-dead-letters").Reads("sink-dead-letters"));

        static CommonSettings Sink(string topics) => new(Batches.Context(".", $"topics={topics}").Settings, "sink", isSink: true);
    }

    [Theory]
    [InlineData("{env:PATH}", "begin with CONNECT_")]
    [InlineData("{file:../node.key}", "is outside")]
    [InlineData("../connect-secrets/key", "is outside")]
    [InlineData("/etc/passwd", "is outside")]
    public void Connector_cannot_read_the_workers_files_or_environment(string path, string expected)
    {
        var settings = Batches.Context("connect", $"from={path}").Settings;

        Assert.Contains(
            expected, Assert.Throws<ConnectorException>(() => settings.AllowedPath(settings.Text("from", ""))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]    // on Windows, only administrators can create links
    public void Symbolic_links_cannot_escape_the_allowed_folders()
    {
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(Path.Combine(folder.Path, "up"), "..");
        File.CreateSymbolicLink(Path.Combine(folder.Path, "round"), "up/../key");
        File.CreateSymbolicLink(Path.Combine(folder.Path, "current"), "today.log");
        var settings = Batches.Context(folder.Path).Settings;

        Assert.All(["up/key", "round"], path => Assert.Throws<ConnectorException>(() => settings.AllowedPath(path)));
        Assert.Equal(Path.Combine(folder.Path, "current"), settings.AllowedPath("current"));
    }

    [Fact]
    public void Password_from_a_file_may_have_any_characters_and_is_redacted()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(Path.Combine(folder.Path, "db"), "a;b='c\n");
        var context = Batches.Context(folder.Path, "from=Host=db;Password={file:db}");

        Assert.Equal("a;b='c", new NpgsqlConnectionStringBuilder(Database.AddressOf(context, "from")).Password);
        Assert.Equal("not ***", context.Settings.WithoutSecrets("not a;b='c"));
    }

    [Theory]
    [InlineData("", "Password")]
    [InlineData("", "PSW")]
    [InlineData("", "PWD")]
    [InlineData("", "SSL Password")]
    [InlineData("mysql:", "Password")]
    [InlineData("mysql:", "pwd")]
    [InlineData("mysql:", "CertificatePassword")]
    public void Every_password_of_a_connection_string_is_redacted(string prefix, string keyword)
    {
        var context = Batches.Context(".", $"from={prefix}Host=db;{keyword}=hunter2");

        Assert.Contains("hunter2", AddressOf(context, prefix), StringComparison.Ordinal);
        Assert.Equal("db refused ***", context.Settings.WithoutSecrets("db refused hunter2"));
    }

    [Theory]
    [InlineData("", "Password=hunter2")]
    [InlineData("", "Host=db;Password=x;hunter2")]
    [InlineData("", "Host=db;Port=hunter2")]
    [InlineData("", "Host=db;Port=99999999999")]
    [InlineData("mysql:", "Password=hunter2")]
    [InlineData("mysql:", "Host=db;hunter2=x")]
    [InlineData("mysql:", "Host=db;SslMode=hunter2")]
    public void A_wrong_connection_string_is_refused_without_any_of_its_text(string prefix, string text)
    {
        var refusal = Assert.Throws<ConnectorException>(() => AddressOf(Batches.Context(".", $"from={prefix}{text}"), prefix));

        Assert.Contains($"connection string, like '{prefix}Host=db;", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", $"{refusal}", StringComparison.Ordinal);
    }

    private static string AddressOf(ConnectorContext context, string prefix) =>
        prefix == "" ? Database.AddressOf(context, "from") : MySqlDatabase.AddressOf(context, "from", prefix);
}
