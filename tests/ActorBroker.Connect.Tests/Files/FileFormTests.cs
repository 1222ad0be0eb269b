using System.Text;

namespace ActorBroker.Connect.Tests.Files;

/// <summary>The same data, as spreadsheets, Windows and editors save it. Single quotes stand for double ones.</summary>
public sealed class FileFormTests : IDisposable
{
    private const string Rows = "{'no':'7','town':'Köln'} {'no':'8','town':'Graz'}";
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("a.csv", "no,town\n7,Köln\n8,Graz")]
    [InlineData("a.csv", "sep=,\nno,town\n7,Köln\n8,Graz\n")]
    [InlineData("a.csv", "Towns,\n,\nno,town\n7,Köln\n,\n  \n8,Graz\n,\n")]
    [InlineData("a.csv", "Towns\nno,town\n7,Köln\n8,Graz\n\u001a")]
    [InlineData("a.csv", "Towns, May\n\nno,town\n7,Köln\n8,Graz\n")]
    [InlineData("a.csv", "# exported\n# today\n'no','town'\n'7','Köln'\n'8','Graz'\n")]
    [InlineData("a.csv", "no,town\n7,Köln\n\uFEFFno,town\nno,town\n8,Graz\n")]
    [InlineData("a.csv", "no, town\n7, 'Köln'\n8, Graz\n")]
    [InlineData("a.csv", "no,town,,\n7,Köln,,\n8,Graz,,\n")]
    [InlineData("a.csv", "no,town\n7,Köln,\n8,Graz,\n")]
    [InlineData("a.json", "{'no':'7','town':'Köln'}\n \n\uFEFF{'no':'8','town':'Graz'}\n")]
    [InlineData("a.json", "[{'no':'7','town':'Köln'},{'no':'8','town':'Graz'}]")]
    [InlineData("a.json", "[\n {\n  'no': '7',\n  'town': 'Köln'\n },\n {'no':'8','town':'Graz'}\n]\n")]
    [InlineData("a.json", "{\n 'no': '7', 'town': 'Köln'\n}\n{\n 'no': '8', 'town': 'Graz'\n}\n")]
    [InlineData("a.txt", "{'no':'7','town':'Köln'}\n{'no':'8','town':'Graz'}\n")]
    public async Task Each_form_gives_the_same_rows_in_every_encoding_line_end_and_separator(string name, string content)
    {
        Encoding[] encodings =
            [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32, new UnicodeEncoding(false, false)];
        var forms = from encoding in encodings
                    from end in new[] { "\n", "\r\n", "\r", "\r\r\n" }
                    from separator in name == "a.csv" ? ",;\t|" : ","
                    select (Encoding: encoding, Text: content.Replace("\n", end, StringComparison.Ordinal).Replace(',', separator));
        foreach (var form in forms)
        {
            string[] settings = form.Encoding.Preamble.IsEmpty ? [$"encoding={form.Encoding.WebName}"] : [];
            Assert.Equal((form, Rows), (form, await ReadAsync(Save(name, form.Text, form.Encoding, settings))));
        }
    }

    [Theory]
    [InlineData("a.csv", "part;mass, kg\nbolt;0,2\n", "{'part':'bolt','mass, kg':'0,2'}")]
    [InlineData("a.csv", "Stock, May\n\npart;kg\nbolt;0,2\n", "{'part':'bolt','kg':'0,2'}")]
    [InlineData("a.tsv", "x,y\tz\n1,2\t3\n", "{'x,y':'1,2','z':'3'}")]
    [InlineData("a.csv", "no,tags\n1,a;b;c\n2,d;e;f\n", "{'no':'1','tags':'a;b;c'} {'no':'2','tags':'d;e;f'}")]
    [InlineData("a.tsv", "a\tb\n1\t'x\n2\ty'\n3\t'z' w\n", @"{'a':'1','b':'\'x'} {'a':'2','b':'y\''} {'a':'3','b':'\'z\' w'}")]
    [InlineData("a.tsv", "a\tb\n1\t'x\ny'\n", @"{'a':'1','b':'x\ny'}")]
    [InlineData("a.csv", "a,b\r1,'x\ny'", @"{'a':'1','b':'x\ny'}")]
    [InlineData("a.csv", ",b\n0,x\n", "{'column_1':'0','b':'x'}")]
    [InlineData("a.csv", "#,b\n0,x\n", "{'#':'0','b':'x'}")]
    [InlineData("a.csv", "word\nword\n", "{'word':'word'}")]
    [InlineData("a.csv", "Staff\nfirst,last\nAl,Bo\n", "{'first':'Al','last':'Bo'}", "header-row=2")]
    [InlineData("a.csv", "Staff\nCy,Di\nAl,Bo\n", "{'Staff':'Cy,Di'} {'Staff':'Al,Bo'}", "separator=;")]
    [InlineData("a.csv", "\uFEFFtown\nKöln\n", "{'town':'Köln'}", "encoding=windows-1252")]
    [InlineData("a.json", "[\n{'a':[\n{'b':'}\\''}\n]}\n]", @"{'a':[{'b':'}\''}]}")]
    [InlineData("a.log", "10%\r20%\ndone\n", "10%\r20% done")]
    public async Task Content_is_not_mistaken_for_a_header_or_separator(
        string name, string content, string rows, params string[] settings) =>
        Assert.Equal(rows, await ReadAsync(Save(name, content, null, settings)));

    [Theory]
    [InlineData("a.csv", "Staff\nfirst,last\nAl,Bo\n", "'Staff', which may be its header or a title.*the setting header-row")]
    [InlineData("a.csv", "a,b;c\n1,2;3\n", "by ',' or by ';': choose with the setting separator")]
    [InlineData("a.csv", "a,b\n1,2\n\uFEFFb,a\n2,1\n", "second header with other columns")]
    [InlineData("a.csv", "PK\u0003\u0004", "save it as CSV")]
    [InlineData("a.json", "[\n{'a':\n{'b':1}\n", "ends within a JSON value")]
    public async Task An_ambiguous_file_gives_no_record_and_names_the_remedy(string name, string content, string message) =>
        Assert.Matches(message, await Save(name, content).ErrorAsync());

    [Fact]
    public async Task Non_UTF8_file_requires_the_encoding_setting()
    {
        var cyrillic = CodePagesEncodingProvider.Instance.GetEncoding(1251);
        Assert.Contains("with the setting encoding", await Save("a.csv", "град\nСофия\n", cyrillic).ErrorAsync());
        Assert.Equal("{'град':'София'}", await ReadAsync(Save("a.csv", "град\nСофия\n", cyrillic, "encoding=windows-1251")));
    }

    [Theory]
    [InlineData("a.csv", "no,town\n7,Graz\n")]
    [InlineData("a.json", "{'no':'7'}")]
    [InlineData("a.log", "started\r\nstopped\r\n")]
    [InlineData("a.log", "\nstarted\n")]
    [InlineData("a.log", "東京\n大阪\n")]
    public async Task UTF_16_without_a_byte_order_mark_requires_the_encoding_setting(string name, string content)
    {
        foreach (var isBigEndian in new[] { false, true })
        {
            var source = Save(name, content, new UnicodeEncoding(isBigEndian, byteOrderMark: false));
            Assert.Matches("is not in UTF-8: .* with the setting encoding", await source.ErrorAsync());
        }
    }

    /// <summary>A checkpoint does not name the encoding, so a file that was begun must stop too, and not go on as UTF-8.</summary>
    [Fact]
    public async Task A_half_read_UTF_16_file_waits_for_the_encoding_setting_and_continues_at_its_checkpoint()
    {
        var utf16 = new UnicodeEncoding(bigEndian: false, byteOrderMark: false);
        var begun = Save("a.log", "first\n", utf16, "encoding=utf-16");
        Assert.Equal("first", await ReadAsync(begun));
        var unnamed = Save("a.log", "first\nsecond\n", utf16);
        var named = Save("a.log", "first\nsecond\n", utf16, "encoding=utf-16");
        foreach (var (file, checkpoint) in begun.Positions) unnamed.Positions[file] = named.Positions[file] = checkpoint;

        Assert.Contains("with the setting encoding", await unnamed.ErrorAsync());
        Assert.Equal("second", await ReadAsync(named));
    }

    [Theory]
    [InlineData("a\nb\0c\n", "a b\0c")]
    [InlineData("a\0b\nc\n", "a\0b c", "encoding=utf-8")]
    public async Task A_zero_byte_is_content_after_the_first_line_or_in_a_named_encoding(
        string content, string rows, params string[] settings) =>
        Assert.Equal(rows, await ReadAsync(Save("a.log", content, null, settings)));

    [Theory]
    [InlineData("a.csv", "Towns;\r\n;\r\nno;town\r\n7;Köln\r\n8;Graz\r\n")]
    [InlineData("a.json", "[\r\n{'no':'7',\r\n'town':'Köln'},{'no':'8','town':'Graz'}]")]
    public async Task UTF_16_is_the_same_wherever_its_writer_pauses(string name, string content)
    {
        var source = Save(name, "", null, "settle=1d");
        List<string> read = [];
        foreach (var next in Encoding.Unicode.GetBytes($"\uFEFF{content.Replace('\'', '"')}"))
        {
            File.AppendAllBytes(Path.Combine(_folder.Path, name), [next]);
            read.Add(await ReadAsync(source));
        }

        Assert.Equal(Rows, string.Join(' ', read.Where(rows => rows.Length > 0)));
        Assert.Equal(0, (await source.LagAsync()).Amount);
    }

    [Fact]
    public async Task Later_rows_do_not_change_the_separator()
    {
        var source = Save("a.csv", "a;b,c\n1;2\n");
        Assert.Equal("{'a':'1','b,c':'2'}", await ReadAsync(source));
        File.AppendAllText(Path.Combine(_folder.Path, "a.csv"), "3,4\n5,6\n");
        Assert.Empty(await source.NextAsync());
        Assert.Equal(2, source.Rejections.Count);
    }

    [Fact]
    public async Task A_comment_above_an_array_does_not_make_records_of_inner_objects()
    {
        var source = Save("a.json", "// export\n[\n{'a':\n{'b':1}\n}\n]\n");
        Assert.Equal(["""{"a":{"b":1}}"""], await source.NextAsync());
        Assert.Single(source.Rejections);
    }

    private static async Task<string> ReadAsync(SourceDriver source) =>
        string.Join(' ', (await source.NextAsync()).Concat(source.Rejections.Select(each => each.Reason))).Replace('"', '\'');

    private SourceDriver Save(string name, string content, Encoding? encoding = null, params string[] settings)
    {
        var path = Path.Combine(_folder.Path, name);
        File.Delete(path);
        File.WriteAllText(path, content.Replace('\'', '"'), encoding ?? new UTF8Encoding(false));
        File.SetLastWriteTimeUtc(path, DateTime.UtcNow.AddHours(-1));
        return new("files", new() { Folders = [_folder.Path] }, [$"from={name}", "topic=rows", .. settings]);
    }
}
