using System.Collections.Frozen;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>Serves the embedded files of the Pages folder. Every other path below /console gets the single-page application.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class StaticPages
{
    private const string Root = "/console/";
    private const string Files = "/console/files/";

    /// <summary>Only the node's scripts run, and Trusted Types keep them from turning text into markup.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private readonly FrozenDictionary<string, PageFile> _files = typeof(StaticPages).Assembly.GetManifestResourceNames()
        .ToFrozenDictionary(name => name, Load);

    public async Task ServeAsync(HttpContext context)
    {
        var (path, response) = (context.Request.Path.Value ?? "", context.Response);
        if (!path.StartsWith(Root, StringComparison.Ordinal))
        {
            response.Redirect(Root);
            return;
        }

        if (!_files.TryGetValue(path.StartsWith(Files, StringComparison.Ordinal) ? path[Files.Length..] : "index.html", out var file))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        response.Headers.ContentSecurityPolicy = Policy;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Referrer-Policy"] = "same-origin";
        (response.Headers.CacheControl, response.Headers.ETag) = ("no-cache", file.Tag);
        if (context.Request.Headers.IfNoneMatch == file.Tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        (response.ContentType, response.ContentLength) = (file.Type, file.Bytes.Length);
        await response.Body.WriteAsync(file.Bytes, context.RequestAborted);
    }

    private static PageFile Load(string name)
    {
        using var stream = typeof(StaticPages).Assembly.GetManifestResourceStream(name)!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        var type = Path.GetExtension(name) switch
        {
            ".html" => "text/html",
            ".css" => "text/css",
            ".js" => "text/javascript",
            ".svg" => "image/svg+xml",
            _ => "text/plain",
        };
        return new PageFile(bytes, $"{type}; charset=utf-8", $"\"{Convert.ToHexStringLower(SHA256.HashData(bytes), 0, 12)}\"");
    }

    private sealed record PageFile(byte[] Bytes, string Type, string Tag);
}
