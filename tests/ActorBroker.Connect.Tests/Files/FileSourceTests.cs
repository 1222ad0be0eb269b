using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Tests.Files;

public sealed class FileSourceTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private DateTime _written = DateTime.UtcNow.AddHours(-1);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("\uFEFFa,b\r\n1,\"x\r\n\r\n\"\"ü\"\"\"\r\n", """{"a":"1","b":"x\r\n\r\n\"ü\""}""")]
    [InlineData("\"a,,\";b\n\n1,5;\n", """{"a,,":"1,5","b":""}""")]
    [InlineData("a\ta\t\n5\" nail\t2\t3\n", """{"a":"5\" nail","a_2":"2","column_3":"3"}""")]
    [InlineData("#1:2\n", """{"x":"#1","y":"2"}""", "columns=x,y", "separator=:")]
    public async Task A_row_of_CSV_is_the_same_wherever_its_writer_pauses(string content, string row, params string[] settings)
    {
        var source = Source("a.csv", ["last-line=wait", .. settings]);
        List<string> read = [];
        foreach (var next in Encoding.UTF8.GetBytes(content))
        {
            File.AppendAllBytes(PathOf("a.csv"), [next]);
            read.AddRange(await source.NextAsync());
        }

        Assert.Equal([row], read);
        Assert.Empty(source.Rejections);
    }

    [Theory]
    [InlineData("a.csv", "a\n1,2\n3", "2 fields")]
    [InlineData("a.csv", "a\n\"1\n3\n", "not closed")]
    [InlineData("a.csv", "a\n\"1\"2\n3\n", "out of place")]
    [InlineData("a.jsonl", "\r\n{oh\n{\"a\":\"3\"}", "not a JSON object")]
    [InlineData("a.jsonl", "\r\n{}\n{\"a\":\"3\"}", "no field a")]
    public async Task Bad_line_is_rejected_without_affecting_other_lines(string name, string content, string reason)
    {
        Append(name, content);
        var source = Source(".", "key=a");
        Assert.Equal(["""{"a":"3"}"""], await source.NextAsync());
        Assert.Contains(reason, Assert.Single(source.Rejections).Reason);
        Assert.EndsWith($"{name}, byte 2", source.Rejections[0].Origin);
    }

    [Fact]
    public async Task Other_encodings_are_read()
    {
        File.WriteAllText(PathOf("old.csv"), "ä\nß\n", Encoding.Latin1);
        File.WriteAllText(PathOf("wide.csv"), "a\n1\n", Encoding.Unicode);
        Assert.Equal(["""{"ä":"ß"}"""], await Source("old.csv", "encoding=windows-1252").NextAsync());
        Assert.Equal(["""{"a":"1"}"""], await Source("wide.csv").NextAsync());
    }

    [Fact]
    public async Task An_unfinished_line_is_lag_until_it_is_finished_or_rotated()
    {
        var source = Source("app.log");
        Append("app.log", "one\ntw");
        Assert.Equal(["one"], await source.NextAsync());
        Assert.Equal(2, (await source.LagAsync()).Amount);
        Append("app.log", "o\nthree");
        File.Move(PathOf("app.log"), PathOf("old"));
        Append("other", "not wanted\n");
        Assert.Equal(["two", "three"], await source.NextAsync());
        File.Delete(PathOf("old"));
        Assert.Empty(await source.NextAsync());
        Assert.Empty(source.Positions);
    }

    [Fact]
    public async Task A_line_without_end_is_one_dead_letter()
    {
        var source = Source("app.log", "line-max=100");
        Append("app.log", new string('x', 3_000_000));
        Assert.Empty(await source.NextAsync());
        Append("app.log", "xx\nnext\n");
        Assert.Equal(["next"], await source.NextAsync());
        Assert.Equal(100, Assert.Single(source.Rejections).Value!.Length);
    }

    [Theory]
    [InlineData("app.log", 1)]
    [InlineData("*.log", 2)]
    [InlineData(".", 3)]
    public async Task Lines_are_read_once_and_in_order_when_scans_race_with_rotations(string from, int seed)
    {
        var (source, random) = (Source(from), new Random(seed));
        List<string> written = [], read = [];
        for (var rotations = 0; rotations < 12; rotations++)
        {
            for (var lines = random.Next(1, 8); lines > 0; lines--)
            {
                written.Add($"{written.Count}".PadRight(random.Next(3000), '.'));
                await StepAsync(() => Append("app.log", $"{written[^1]}\n"));
            }

            for (var number = rotations; number > 0; number--)
            {
                await StepAsync(() => File.Move(PathOf($"app.log.{number}"), PathOf($"app.log.{number + 1}")));
            }

            if (random.Next(2) == 0) await StepAsync(() => File.Move(PathOf("app.log"), PathOf("app.log.1")));
            else
            {
                foreach (var piece in File.ReadAllText(PathOf("app.log")).Chunk(2500))
                {
                    await StepAsync(() => Append("app.log.1", new string(piece)));
                }
            }

            await StepAsync(() => File.WriteAllText(PathOf("app.log"), ""));
        }

        Assert.Equal(written, [.. read, .. await source.NextAsync()]);
        Assert.Equal(0, (await source.LagAsync()).Amount);

        async Task StepAsync(Action step)
        {
            step();
            if (random.Next(seed * seed * seed) == 0) read.AddRange(await source.NextAsync());
        }
    }

    [Fact]
    public async Task Copytruncate_repeats_no_lines_and_skips_the_sparse_hole()
    {
        var source = Source("app.log");
        Append("app.log", $"{new string('x', 5000)}\n");
        File.Copy(PathOf("app.log"), PathOf("app.log.1"));
        Append("app.log", "between\n");
        Assert.Equal(2, (await source.NextAsync()).Count);
        File.WriteAllText(PathOf("app.log"), $"{new string('\0', 5009)}after\n");
        Assert.Equal(["after"], await source.NextAsync());
    }

    [Theory]
    [InlineData(1000, true, 1)]
    [InlineData(1000, false, 1)]
    [InlineData(15_000, true, 1)]
    [InlineData(15_000, true, 0)]
    [InlineData(15_000, false, 0)]
    public async Task A_replaced_export_delivers_its_changed_row(int rows, bool isRenamed, int added)
    {
        var source = Source("stock.csv");
        Append("stock.csv", Stock(rows));
        Assert.Equal(rows, (await source.NextAsync()).Count);

        if (!isRenamed) File.WriteAllText(PathOf("stock.csv"), "");
        Append(isRenamed ? "stock.tmp" : "stock.csv", Stock(rows + added, soldOut: 500));
        if (isRenamed) File.Move(PathOf("stock.tmp"), PathOf("stock.csv"), overwrite: true);

        var read = await source.NextAsync();
        Assert.Equal(rows + added, read.Count);
        Assert.Equal("""{"id":"article-00000500","count":"0"}""", read[500]);
        Assert.Empty(await source.NextAsync());
    }

    [Fact]
    public async Task A_replaced_export_with_the_same_rows_delivers_only_the_new_one()
    {
        var source = Source("stock.csv");
        Append("stock.csv", Stock(15_000));
        await source.NextAsync();
        Append("stock.tmp", Stock(15_001));
        File.Move(PathOf("stock.tmp"), PathOf("stock.csv"), overwrite: true);
        Assert.Single(await source.NextAsync());
    }

    [Fact]
    public async Task A_large_file_that_grows_is_compared_with_what_was_read_only_now_and_then()
    {
        var clock = new StillClock();
        var source = new SourceDriver("files", new() { Folders = [_folder.Path], Clock = clock }, "from=stock.csv", "topic=lines");
        Append("stock.csv", Stock(15_000));
        await source.NextAsync();

        File.WriteAllText(PathOf("stock.csv"), "");
        Append("stock.csv", Stock(15_001, soldOut: 500));
        Assert.Single(await source.NextAsync());
        Assert.Empty(await source.NextAsync());

        clock.Now += TimeSpan.FromSeconds(5);
        Assert.Equal("""{"id":"article-00000500","count":"0"}""", (await source.NextAsync())[500]);
    }

    [Theory]
    [InlineData("monday.csv", "tuesday.csv", 501)]
    [InlineData("stock-1.csv", "stock-2.csv", 501)]
    [InlineData("stock.csv", "stock-2.csv", 400)]
    public async Task A_new_file_that_begins_like_a_removed_one_is_read_whole(string removed, string added, int rows)
    {
        var source = Source("*.csv");
        Append(removed, Stock(500));
        await source.NextAsync();
        Append(added, Stock(rows));
        File.Delete(PathOf(removed));
        Assert.Equal(rows, (await source.NextAsync()).Count);
    }

    [Fact]
    public async Task A_checkpoint_without_a_hash_of_the_content_continues_and_gains_one()
    {
        var source = Source("stock.csv");
        Append("stock.csv", Stock(1000));
        await source.NextAsync();
        var (path, text) = source.Positions.Single();
        var stored = JsonNode.Parse(text)!.AsObject();
        Assert.True(stored.Remove("content"));

        // The last release reads the member "content" as this one reads any other.
        stored["unknown"] = new JsonObject { ["hash"] = 1 };
        source.Positions[path] = stored.ToJsonString();
        Assert.Empty(await source.NextAsync());

        File.WriteAllText(PathOf("stock.csv"), "");
        Append("stock.csv", Stock(1000, soldOut: 500));
        Assert.Equal(1000, (await source.NextAsync()).Count);
    }

    [Fact]
    public async Task Missing_or_forbidden_path_is_reported()
    {
        Assert.Contains("outside of what connectors may use", await Source("../*").ErrorAsync());
        Assert.Contains("no folder", await Source("logs/*.log").ErrorAsync());
        Assert.Contains("a.csv yet", (await Source("a.csv").LagAsync()).Alarm);
    }

    [Fact]
    public async Task Growing_file_of_several_batches_is_produced_to_its_topic()
    {
        await using var harness = await ConnectHarness.StartAsync();
        var path = Path.Combine(harness.Folder, "users.csv");
        File.WriteAllLines(path, ["id;name", .. Enumerable.Range(0, 21_000).Select(id => $"{id};Ada"), "bad"]);
        await harness.CreateAsync("users", "files", "from=users.csv", "topic=users", "key=id");
        Assert.Equal("bad", Assert.Single(await harness.ReadAsync("users-dead-letters", 1)).Value);
        File.AppendAllText(path, "21000;Grace\n");
        Assert.Equal(
            Enumerable.Range(0, 21_001).Select(id => $$"""{"id":"{{id}}"}"""),
            (await harness.ReadAsync("users", 21_001)).Select(record => record.Key));
    }

    private static string Stock(int rows, int soldOut = -1) =>
        $"id,count\n{string.Concat(Enumerable.Range(0, rows).Select(id => $"article-{id:D8},{(id == soldOut ? 0 : 5)}\n"))}";

    private SourceDriver Source(string from, params string[] settings) =>
        new("files", new() { Folders = [_folder.Path] }, [$"from={from}", "topic=lines", .. settings]);

    private string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <summary>Appends with an old modification time, one second after the previous write.</summary>
    private void Append(string name, string text)
    {
        File.AppendAllText(PathOf(name), text);
        File.SetLastWriteTimeUtc(PathOf(name), _written = _written.AddSeconds(1));
    }

    private sealed class StillClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
