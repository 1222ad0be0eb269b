using System.Data;
using System.Data.Common;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace ActorBroker.Connect.Scan;

/// <summary>The one connection of a scan, opened on first use. Each statement is a transaction of its own.</summary>
/// <remarks>A connection that cannot be opened is a <see cref="ConnectorException"/>. A statement that fails is a
/// <see cref="TableReadException"/>, and closes the connection.</remarks>
internal sealed class ScanConnection(ScanEngine engine) : IAsyncDisposable
{
    private const int CatalogChunkRows = 10_000;
    private DbConnection? _connection;
    private bool _hasRunStatement;

    public ScanEngine Engine => engine;

    public async Task<DbConnection> OpenAsync(CancellationToken ct)
    {
        if (_connection is not null) return _connection;
        try
        {
            await (_connection = engine.CreateConnection()).OpenAsync(ct);
            await engine.PrepareSessionAsync(_connection, ct);
            return _connection;
        }
        catch (Exception cause) when (!ct.IsCancellationRequested)
        {
            var server = _connection?.DataSource is [_, ..] source ? $" at {source}" : "";
            await DisposeAsync();
            throw new ConnectorException($"cannot connect to the database{server}: {MessageOf(cause)}", cause);
        }
    }

    /// <summary>Reads a statement's rows. It has ended before the caller sees the first, so the database holds nothing for it while
    /// they are throttled and published. All chunks but the last wait in a file.</summary>
    public async IAsyncEnumerable<RowChunk> ReadAsync(ScanStatement statement, int chunkRows, [EnumeratorCancellation] CancellationToken ct)
    {
        using var spool = new RowSpool(statement.Results.Length);
        var last = await DrainAsync(statement, chunkRows, spool, ct);
        for (var number = 0; number < spool.Count; number++) yield return new(spool.Read(number), IsLast: false);
        yield return last;
    }

    public async Task<List<string?[]>> ReadAllAsync(ScanStatement statement, CancellationToken ct) =>
        [.. (await ReadAsync(statement, CatalogChunkRows, ct).ToListAsync(ct)).SelectMany(chunk => chunk.Rows)];

    /// <summary>Reads what a driver says about a statement's columns.</summary>
    public async Task<T> DescribeAsync<T>(
        ScanStatement statement, CommandBehavior behavior, Func<DbDataReader, T> read, CancellationToken ct)
    {
        await using var command = await CommandAsync(statement, ct);
        return await GuardAsync(async () =>
        {
            await using var reader = await command.ExecuteReaderAsync(behavior, ct);
            return read(reader);
        }, ct);
    }

    public async Task<DataTable> GetSchemaAsync(string collection, CancellationToken ct)
    {
        var connection = await OpenAsync(ct);
        return await GuardAsync(() => connection.GetSchemaAsync(collection, ct), ct);
    }

    /// <summary>Call it before any wait. An empty transaction makes the server release the last statement, which would block DDL.</summary>
    public async Task ReleaseAsync(CancellationToken ct)
    {
        if (!engine.DefersClosing || !_hasRunStatement || _connection is not { } connection) return;
        _hasRunStatement = false;
        await IgnoreFailureAsync(async () =>
        {
            await using var transaction = await connection.BeginTransactionAsync(ct);
            await transaction.RollbackAsync(ct);
        });
    }

    /// <summary>Closes the connection. The next statement opens another.</summary>
    public async ValueTask DisposeAsync()
    {
        (var connection, _connection) = (_connection, null);
        if (connection is not null) await IgnoreFailureAsync(connection.DisposeAsync);
    }

    /// <summary>Leaves out PostgreSQL's position in our statement, and the socket error 0 of SQL Server's driver.</summary>
    private static string MessageOf(Exception failure)
    {
        var (message, root) = (failure.Message.ReplaceLineEndings("\n").Split("\n\n")[0], failure.GetBaseException());
        var addsNothing = root is SocketException { ErrorCode: 0 } || failure.Message.Contains(root.Message, StringComparison.Ordinal);
        return addsNothing ? message : $"{message}: {root.Message}";
    }

    /// <summary>Drivers throw exceptions of many types when they clean up after a broken connection.</summary>
    private static async Task IgnoreFailureAsync(Func<ValueTask> cleanUp) =>
        await RunAsync(cleanUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private static async Task RunAsync(Func<ValueTask> action) => await action();

    /// <summary>Closing a reader would otherwise read the rest of its rows.</summary>
    private async Task AbandonAsync(DbCommand command, DbDataReader reader)
    {
        await IgnoreFailureAsync(() =>
        {
            command.Cancel();
            return default;
        });
        await IgnoreFailureAsync(reader.DisposeAsync);
        await DisposeAsync();
    }

    /// <summary>Runs a statement to its end. Its command is disposed too, or Firebird would not let its table be dropped.</summary>
    /// <returns>The last chunk. The others are added to the spool.</returns>
    private async Task<RowChunk> DrainAsync(ScanStatement statement, int chunkRows, RowSpool spool, CancellationToken ct)
    {
        await using var command = await CommandAsync(statement, ct);
        var reader = await GuardAsync(() => command.ExecuteReaderAsync(ct), ct);
        var (result, chunk) = (new ResultRows(engine, statement, reader), default(RowChunk));
        try
        {
            while (!(chunk = await GuardAsync(() => result.ReadChunkAsync(chunkRows, ct), ct)).IsLast) spool.Add(chunk.Rows);
            return chunk;
        }
        finally
        {
            if (!chunk.IsLast) await AbandonAsync(command, reader);
        }
    }

    private async Task<DbCommand> CommandAsync(ScanStatement statement, CancellationToken ct)
    {
        var connection = await OpenAsync(ct);
        return await GuardAsync(() => Task.FromResult(CommandOf(connection, statement)), ct);
    }

    private DbCommand CommandOf(DbConnection connection, ScanStatement statement)
    {
        var command = connection.CreateCommand();
        (command.CommandText, _hasRunStatement) = (statement.Sql, true);
        engine.Prepare(command);
        foreach (var (index, (column, text)) in statement.Arguments.Index())
        {
            var parameter = command.CreateParameter();
            if (engine.Driver.ParameterMarker is '@' or ':') parameter.ParameterName = $"p{index}";
            engine.Bind(parameter, column, text);
            command.Parameters.Add(parameter);
        }

        return command;
    }

    /// <summary>No exception type is common to all drivers: they also throw I/O, timeout and state errors.</summary>
    private async Task<T> GuardAsync<T>(Func<Task<T>> call, CancellationToken ct)
    {
        try
        {
            return await call();
        }
        catch (Exception cause) when (!ct.IsCancellationRequested && cause is not TableReadException)
        {
            await DisposeAsync();
            var message = MessageOf(cause).TrimEnd('.');
            throw engine.RemedyFor(cause) is { } remedy ? new($"{message}: {remedy}") : new TableReadException(message, cause);
        }
    }
}
