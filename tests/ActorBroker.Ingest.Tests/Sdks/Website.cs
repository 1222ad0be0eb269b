using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Ingest.Tests.Sdks;

/// <summary>Serves pages from another origin than the node's.</summary>
internal sealed class Website : IAsyncDisposable
{
    private readonly WebApplication _web;

    private Website()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _web = builder.Build();
        _web.Run(http =>
        {
            var path = http.Request.Path.Value!;
            http.Response.ContentType = path.EndsWith(".js", StringComparison.Ordinal) ? "text/javascript" : "text/html";
            return http.Response.WriteAsync(Files.GetValueOrDefault(path, ""));
        });
    }

    public Dictionary<string, string> Files { get; } = [];

    public string Origin => $"http://localhost:{new Uri(_web.Urls.First()).Port}";

    public static async Task<Website> StartAsync()
    {
        var site = new Website();
        await site._web.StartAsync();
        return site;
    }

    public ValueTask DisposeAsync() => _web.DisposeAsync();
}
