using System.Text;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Tests.Output;

public sealed class TextTableTests
{
    [Fact]
    public void Control_characters_in_names_are_escaped() => Assert.Equal(
        ["NAME                            SIZE", @"a\u001b[2J\u000ab\u202ec\u007f     1", "käse 🧀                           22"],
        Lines(("a\u001b[2J\nb\u202ec\u007f", 1), ("käse 🧀", 22)));

    [Fact]
    public void One_long_name_widens_no_other_row()
    {
        var name = new string('z', 32_000);
        Assert.Equal(["NAME  SIZE", "a        1", $"{name}     2"], Lines(("a", 1), (name, 2)));
    }

    private static string[] Lines(params (string Name, int Size)[] rows)
    {
        var table = new TextTable("NAME", "SIZE");
        foreach (var (name, size) in rows) table.Add(name, size);
        using var stream = new MemoryStream();
        var output = new ByteOutput(stream);
        table.WriteTo(output);
        output.Flush();
        return Encoding.UTF8.GetString(stream.ToArray()).TrimEnd('\n').Split('\n');
    }
}
