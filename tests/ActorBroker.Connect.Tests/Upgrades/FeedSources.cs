using System.Globalization;
using System.Text.Json;
using ActorBroker.Connect.Tests.Http;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>The sources that write each version of a row: files, a polled list of the current rows, and a polled list with pages.
/// </summary>
internal sealed class FeedSources(UpgradedNode node, Items items, WebServer server) : Scenario, IAsyncDisposable
{
    public const string FilesTopic = "files";
    private const string PageTarget = "/pages?cursor=";
    private const int PageSize = 4;

    private string Inbox => Path.Combine(node.Folder, "inbox");

    public static async Task<FeedSources> StartAsync(UpgradedNode node, Items items) =>
        new(node, items, await WebServer.StartAsync(request => new(200, JsonSerializer.Serialize(
            request.Target == "/rows" ? items.Rows : PageAt(items, StartOf(request)), JsonSerializerOptions.Web))));

    public override async Task CreateAsync()
    {
        Directory.CreateDirectory(Inbox);
        await File.WriteAllLinesAsync($"{Inbox}/growing.csv", ["id,name", .. Items.Initial.Select(LineOf)]);
        await node.CreateAsync(
            ["files", "files", "from=inbox", $"topic={FilesTopic}"],
            ["rows", "http-poll", $"from={server.Address}/rows", "topic=rows", "interval=1s"],
            ["pages", "http-poll", $"from={server.Address}/pages", "topic=pages", "interval=1s", "items=rows", "cursor=next"]);
        await CheckAsync();
    }

    public override async Task ChangeAsync(Round round)
    {
        await File.AppendAllLinesAsync($"{Inbox}/growing.csv", [LineOf(round.Updated)]);
        await File.WriteAllLinesAsync($"{Inbox}/new.tmp", ["id,name", LineOf(round.Inserted)]);
        File.Move($"{Inbox}/new.tmp", $"{Inbox}/{round.Number}.csv");
    }

    public override async Task CheckAsync()
    {
        foreach (var topic in (string[])[FilesTopic, "rows", "pages"])
        {
            await Arrivals.AwaitEachOnceAsync(
                topic, items.Versions.Select(row => $"{row}"), async () => (await node.ValuesAsync(topic)).Select(Arrivals.RowOf));
        }

        // Only the last page, which may grow, is read again.
        int[] starts = [.. server.Requests.Where(request => request.Target != "/rows").Select(StartOf)];
        Assert.Equal(starts.Order(), starts);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private static string LineOf(Item row) => $"{row.Id},{row.Name}";

    private static int StartOf(RecordedRequest request) => request.Target.StartsWith(PageTarget, StringComparison.Ordinal)
        ? int.Parse(request.Target[PageTarget.Length..], CultureInfo.InvariantCulture)
        : 0;

    private static object PageAt(Items items, int start)
    {
        Item[] rest = [.. items.Versions.Skip(start)];
        return new { Rows = rest.Take(PageSize), Next = rest.Length > PageSize ? $"{start + PageSize}" : null };
    }
}
