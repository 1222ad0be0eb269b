using System.Net;
using System.Web;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.Samples.Orders.Tests;

/// <summary>Serves the schema registry's requests in the process, because an embedded broker has no HTTP port.</summary>
internal sealed class EmbeddedRegistry(SchemaRegistry registry) : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken ct)
    {
        var address = request.RequestUri!;
        string[] path = [.. address.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString)];
        var body = request.Content is null ? [] : await request.Content.ReadAsByteArrayAsync(ct);
        var response = await registry.AnswerAsync(
            new(request.Method.Method, path, HttpUtility.ParseQueryString(address.Query).Get, body), ct);
        return new((HttpStatusCode)response.Status) { Content = new StringContent(response.Body, null, RegistryAnswer.ContentType) };
    }
}
