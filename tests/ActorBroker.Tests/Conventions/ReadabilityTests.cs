namespace ActorBroker.Tests.Conventions;

public sealed class ReadabilityTests
{
    private static readonly string Filler = new('x', Readability.ColumnsMax);

    [Fact]
    public void Long_line_is_found_unless_it_is_inside_a_multi_line_string()
    {
        var text = $"// {Filler}\nvar a = \"\"\"\n {Filler}\n \"\"\";\nvar b =\n \"{Filler}\"\n;\n{Filler}\n";

        var findings = Readability.LongLines(new SourceFile("src/A.cs", text));

        Assert.Equal(["src/A.cs:1", "src/A.cs:6"], findings.Select(finding => finding.ToString().Split(": ")[0]));
    }

    [Theory]
    [InlineData("class MoveKeeper;", 1)]
    [InlineData("var answers = HandOver(_isAsleep);", 3)]
    [InlineData("void Request_is_answered();", 1)]
    [InlineData("var keyboard = email; // the door", 0)]
    [InlineData("DoorSettings settings;", 1)]
    [InlineData("var sender = ActorRefs.Nobody;", 0)]
    public void Retired_word_is_found_in_identifiers_that_are_not_exempt(string code, int count) =>
        Assert.Equal(count, Readability.RetiredWords(new SourceFile("src/A.cs", code)).Count());
}
