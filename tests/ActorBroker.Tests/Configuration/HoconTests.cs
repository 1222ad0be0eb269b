using ActorBroker.Messages.Configuration;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Remote;

namespace ActorBroker.Tests.Configuration;

public sealed class HoconTests
{
    [Theory]
    [InlineData("a = [1, 2", "line 1: the '[' is never closed")]
    [InlineData("a = [1 }", "line 1: the '[' is never closed")]
    [InlineData("a {\n  b {\n    c = 1\n  }\n", "line 1: the '{' is never closed")]
    [InlineData("a {\n  b {\n", "line 2: the '{' is never closed")]
    [InlineData("a = 1\n}", "line 2: nothing is open that '}' could close")]
    [InlineData("a = 1 ]", "line 1: nothing is open that ']' could close")]
    [InlineData("{ a = 1 } }", "line 1: nothing is open that '}' could close")]
    [InlineData("b = 1\na = \"x\nc = \"y\"", "line 2: the quote is never closed")]
    [InlineData("a = \"\"\"x\"", "line 1: the '\"\"\"' is never closed")]
    [InlineData("a = ${b", "line 1: the '${' is never closed")]
    [InlineData("a = $b", "line 1: '$' is allowed only in quotes")]
    [InlineData("a", "line 1: a has no value")]
    [InlineData("a =", "line 1: a has no value")]
    [InlineData("a = , b = 1", "line 1: a has no value")]
    [InlineData(
        "a =\nb = 1", "line 2: '=' in a value is allowed only in quotes. Or is a value, a comma or a line's end missing before it?")]
    [InlineData("a { b = 1 } c = 1", "line 1: '=' in a value")]
    [InlineData("a = akka.tcp://x:1", "line 1: ':' in a value is allowed only in quotes")]
    [InlineData("a = “x”", "line 1: '“' is allowed only in quotes")]
    [InlineData("a = \"C:\\data\"", "line 1: \\d means nothing in quotes. A backslash is written \\\\.")]
    [InlineData("a = 1,, b = 2", "line 1: a name is missing before ','")]
    [InlineData("a. = 1", "line 1: a name is missing before '='")]
    [InlineData("a { b = 1 } c", "line 1: text, lists and sections cannot be joined")]
    [InlineData("b = 1\na = ${c}", "line 2: ${c} is set neither here nor in the environment")]
    [InlineData("a = ${a}", "line 1: ${a} is set neither here nor in the environment, or refers to itself")]
    [InlineData("a = ${b}\nb = ${a}", "line 2: ${a} is set neither")]
    [InlineData("a { b = ${a} }", "line 1: ${a} is set neither")]
    [InlineData("a = \uFFFDber", "line 1: this is not UTF-8")]
    [InlineData("include \"gone.hocon\"", "line 1: include \"gone.hocon\": ")]
    public void Syntax_error_is_reported_with_its_line(string text, string message) =>
        Assert.StartsWith($"my.hocon {message}", Assert.Throws<HoconException>(() => Read(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData('[')]
    [InlineData('{')]
    public void Excessive_nesting_is_rejected(char open) =>
        Assert.Contains(
            "more than 100",
            Assert.Throws<HoconException>(
                () => Read("a = " + string.Concat(Enumerable.Repeat(open == '[' ? "[" : "{ a = ", 100_000)))).Message,
                    StringComparison.Ordinal);

    [Fact]
    public void Endless_substitution_chain_is_rejected()
    {
        var text = string.Concat(Enumerable.Range(0, 10_000).Select(i => $"a{i} = ${{a{i + 1}}}\n"));
        Assert.Contains("more than 200", Assert.Throws<HoconException>(() => Read(text)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a { x = 1 }, b = 2", "a.x=1 b=2")]
    [InlineData("{ a = 1 }", "a=1")]
    [InlineData("{ a = 1, }\n# end", "a=1")]
    [InlineData("", "")]
    [InlineData("# nothing", "")]
    [InlineData("a : 1, b : [ 1, 2 # two\n 3, ]", "a=1 b=[1,2,3]")]
    [InlineData("a = [ {b = 1}\n{b = 2} ]", "a=[{b=1},{b=2}]")]
    [InlineData("a\n{\n  b\n=\n1 }", "a.b=1")]
    [InlineData("a = b-c  d   // comment", "a=b-c  d")]
    [InlineData("a = x//y", "a=x")]
    [InlineData("a = \"http://x#y, {z}\" # {", "a=http://x#y, {z}")]
    [InlineData("a = \"\\\"\\u0041\\\\ä\"", "a=\"A\\ä")]
    [InlineData("a = \"\"\"x \"y\" \\n\"\"\"\"", "a=x \"y\" \\n\"")]
    [InlineData("a = \"\"", "a=")]
    [InlineData("\"a.b\".c = 1", "\"a.b\".c=1")]
    [InlineData("a.b.c = 1\r\na.b { d = 2 }\r\na : { b.e = 3 }", "a.b.c=1 a.b.d=2 a.b.e=3")]
    [InlineData("a { b = 1 }\na = 2\na { c = 3 }", "a.c=3")]
    [InlineData("\uFEFFa = 1", "a=1")]
    [InlineData("a = ${?none}\nb = 1", "b=1")]
    [InlineData("a = 1\na = ${?none}", "a=1")]
    [InlineData("a = ${b}\nb = 1\nb = 2", "a=2 b=2")]
    [InlineData("a = x\na = ${a}y", "a=xy")]
    [InlineData("a { b = 1, c = ${a.b}/2 }", "a.b=1 a.c=1/2")]
    [InlineData("a { x = 1, y = 2 }\nb = ${a} { y = 3 }\nb.z = 4", "a.x=1 a.y=2 b.x=1 b.y=3 b.z=4")]
    [InlineData("a = [1] [2]\na += 3", "a=[1,2,3]")]
    [InlineData("include = 1, included = 2", "include=1 included=2")]
    [InlineData("a = ${defaults.port}", "a=9")]
    public void Valid_HOCON_is_parsed_as_specified(string text, string expected) =>
        Assert.Equal(expected, string.Join(' ', Flat(Read(text).Config.Root.GetObject(), "")));

    [Fact]
    public void Substitution_resolves_environment_variables()
    {
        var (name, value) = Environment.GetEnvironmentVariables().Cast<System.Collections.DictionaryEntry>()
            .Select(variable => ((string)variable.Key, (string)variable.Value!))
            .First(variable => variable.Item1.All(char.IsAsciiLetter) && variable.Item2.Trim().Length > 0);
        Assert.Equal(value.Trim(), Read($"a = ${{{name}}}").Config.GetString("a"));
    }

    /// <summary>Akka's parser drops a substituted section when its key is extended later. The values that it does find must
    /// match.</summary>
    [Theory]
    [InlineData(typeof(ActorSystem))]
    [InlineData(typeof(RemoteSettings))]
    [InlineData(typeof(Akka.Cluster.Cluster))]
    [InlineData(typeof(BrokerNode))]
    public void Akka_and_broker_reference_configs_parse_as_with_the_Akka_parser(Type type)
    {
        var resource = Assert.Single(type.Assembly.GetManifestResourceNames(), name => name.EndsWith(".conf", StringComparison.Ordinal));
        using var reader = new StreamReader(type.Assembly.GetManifestResourceStream(resource)!);
        var text = reader.ReadToEnd();

        var expected = Flat(ConfigurationFactory.ParseString(text).Root.GetObject(), "").ToArray();

        Assert.True(expected.Length > 50);
        Assert.Empty(expected.Except(Flat(Read(text).Config.Root.GetObject(), "")));
    }

    private static HoconDocument Read(string text) =>
        new(new HoconSource("my.hocon", text, Path.Combine(AppContext.BaseDirectory, "my.hocon")),
            ConfigurationFactory.ParseString("defaults.port = 9"));

    private static IEnumerable<string> Flat(HoconObject section, string path) => section.Items.SelectMany(item =>
    {
        var name = path + (item.Key.Contains('.', StringComparison.Ordinal) ? $"\"{item.Key}\"" : item.Key);
        return item.Value.GetObject() is { } inner ? Flat(inner, name + ".") : [$"{name}={Text(item.Value)}"];
    });

    private static string? Text(HoconValue value) =>
        value.GetObject() is { } section ? $"{{{string.Join(',', Flat(section, ""))}}}" : value.IsString() ? value.GetString()
            : $"[{string.Join(',', value.GetArray().Select(Text))}]";
}
