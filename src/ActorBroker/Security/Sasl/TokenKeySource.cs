using ActorBroker.Security.Tls;

namespace ActorBroker.Security.Sasl;

/// <summary>Reads the token issuer's JSON Web Key Set from its file or URL.</summary>
internal static class TokenKeySource
{
    private const int BytesMax = ByteSizes.MiB;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>A client for requests to the issuer.</summary>
    public static HttpClient CreateClient(TokenSettings settings)
    {
        var policy = settings.Authorities is { } file ? CertificateFiles.PolicyFor(CertificateFiles.ReadAuthorities(file)) : null;
        var handler = HttpHandlers.Create(followsRedirects: true, policy, renewsConnections: false);
        return new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = BytesMax };
    }

    public static async Task<string> ReadAsync(TokenSettings settings)
    {
        if (settings.Keys.IsFile)
        {
#pragma warning disable RS0030 // reads a file that the operator names
            return await File.ReadAllTextAsync(settings.Keys.LocalPath).ConfigureAwait(false);
#pragma warning restore RS0030
        }

        using var http = CreateClient(settings);    // one for each download, so that a renewed CA needs no restart
        try
        {
            return await http.GetStringAsync(settings.Keys).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new IOException($"no response within {Timeout.TotalSeconds} s");
        }
        catch (HttpRequestException cause) when (cause.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            throw new IOException(
                $"{cause.GetBaseException().Message.TrimEnd('.')} (a private CA belongs in broker.security.oauth.authorities)");
        }
    }
}
