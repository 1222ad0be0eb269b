using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Connect.Tests.Http;

/// <param name="Target">Path and query.</param>
internal sealed record RecordedRequest(string Method, string Target, Dictionary<string, string> Headers, string Body, long At);

/// <param name="Status">0 aborts the connection.</param>
internal sealed record Reply(int Status, string Body = "", params (string Name, string Value)[] Headers);

/// <summary>An HTTP server on a free port that records its requests.</summary>
internal sealed class WebServer(WebApplication app) : IAsyncDisposable
{
    public string Address => app.Urls.Single();

    public ConcurrentQueue<RecordedRequest> Requests { get; } = [];

    public static async Task<WebServer> StartAsync(Func<RecordedRequest, Reply> respond, X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener =>
        {
            if (certificate is not null) listener.UseHttps(certificate);
        }));
        var app = builder.Build();
        var server = new WebServer(app);
        app.Run(async http =>
        {
            using var body = new StreamReader(http.Request.Body);
            var headers = http.Request.Headers.ToDictionary(
                header => header.Key, header => $"{header.Value}", StringComparer.OrdinalIgnoreCase);
            var request = new RecordedRequest(
                http.Request.Method, $"{http.Request.Path}{http.Request.QueryString}", headers, await body.ReadToEndAsync(),
                Stopwatch.GetTimestamp());
            server.Requests.Enqueue(request);
            var reply = respond(request);
            if (reply.Status == 0) http.Abort();
            else http.Response.StatusCode = reply.Status;
            foreach (var (name, value) in reply.Headers) http.Response.Headers[name] = value;
            if (reply.Body.Length > 0) await http.Response.WriteAsync(reply.Body);
        });
        await app.StartAsync();
        return server;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();
}
