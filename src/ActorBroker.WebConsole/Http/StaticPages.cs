using System.Collections.Frozen;
using System.Net;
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

    /// <summary>The end of a failed single sign-on. It is no page of the application, which could be told any text by a link.</summary>
    public static Task ShowSignOnFailureAsync(HttpContext context, Refusal refusal)
    {
        var response = context.Response;
        (response.StatusCode, response.ContentType) = (refusal.Status, "text/html; charset=utf-8");
        (response.Headers.ContentSecurityPolicy, response.Headers["Referrer-Policy"]) = (Policy, "no-referrer");
        return response.WriteAsync(
            $"""
            <!doctype html>
            <html lang="en">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>Single sign-on failed · ActorBroker</title>
            <link rel="icon" href="{Files}icon.svg">
            <link rel="stylesheet" href="{Files}console.css">
            <main class="standalone"><div class="card stack">
              <h1>Single sign-on failed</h1>
              <p>{WebUtility.HtmlEncode(refusal.Message)}</p>
              <a class="button" href="{Root}">Try again, or use a password</a>
            </div></main>
            </html>
            """,
            context.RequestAborted);
    }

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
