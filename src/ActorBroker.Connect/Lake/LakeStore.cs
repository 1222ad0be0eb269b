using ActorBroker.Objects;

namespace ActorBroker.Connect.Lake;

/// <summary>The object store that a lake connector's settings name. A local folder must be inside one of the folders that the worker
/// allows.</summary>
internal sealed class LakeStore : IDisposable
{
    private readonly ConnectorSettings _settings;
    private readonly IObjectStore _store;
    private readonly string? _folder;

    public LakeStore(ConnectorSettings settings)
    {
        _settings = settings;
        var options = new ObjectStoreOptions(settings.Text("to", "a folder, s3://BUCKET/PREFIX or az://CONTAINER/PREFIX"));
        if (options.Folder is { } folder)
        {
            _folder = settings.AllowedPath(folder);
            _store = new FolderObjectStore(_folder) { HasOneWriter = true };
            return;
        }

        options = options with { Endpoint = settings.OptionalText("endpoint"), RequestTimeout = TimeSpan.FromMinutes(5) };

        // Azure requires a connection string. If the worker's own identity were used, the author of a connector could have the worker's
        // token sent to an account of their choice.
        options = options.IsAzure
            ? options with { ConnectionString = settings.MarkSecret(settings.Text("connection-string", "like {env:CONNECT_AZURE}")) }
            : WithS3Settings(options);
        _store = options.FindProblem() is var (name, reason)
            ? throw settings.Wrong(name == "url" ? "to" : name, reason)
            : ObjectStores.Open(options);
    }

    /// <summary>Checks the bucket and the credentials with a listing that finds nothing.</summary>
    public Task OpenAsync(CancellationToken ct) =>
        _folder is null ? RunAsync(() => _store.ListFoldersAsync(".probe", ct)) : Task.FromResult(Directory.CreateDirectory(_folder));

    public Task PutAsync(string name, Stream content, CancellationToken ct) => RunAsync(() =>
    {
        _ = _folder is null ? null : _settings.AllowedPath(Path.Combine(_folder, name));    // a subfolder may be a link
        return _store.PutAsync(name, content, ct);
    });

    public void Dispose() => _store.Dispose();

    private static async Task RunAsync(Func<Task> request)
    {
        try
        {
            await request();
        }
        catch (Exception cause) when (cause is ObjectStoreException or ArgumentException)
        {
            throw new ConnectorException(cause.Message, cause);
        }
    }

    private ObjectStoreOptions WithS3Settings(ObjectStoreOptions options)
    {
        options = options with
        {
            AddressingStyle = _settings.OptionalText("addressing-style"),
            Region = _settings.OptionalText("region"),
            KmsKey = _settings.OptionalText("kms-key"),
        };

        // An endpoint needs keys: the author of a connector could otherwise have the worker's session token sent to any server.
        return options.Endpoint is null && _settings.OptionalText("access-key") is null ? options : options with
        {
            AccessKey = _settings.Text("access-key", "the access key ID"),
            SecretKey = _settings.MarkSecret(_settings.Text("secret-key", "the secret of the access key, like {env:CONNECT_S3_SECRET}")),
            SessionToken = _settings.OptionalText("session-token") is { } token ? _settings.MarkSecret(token) : null,
        };
    }
}
