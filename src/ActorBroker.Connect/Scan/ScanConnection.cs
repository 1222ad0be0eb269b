using System.Data;
using System.Data.Common;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <param name="IsLast">Whether the statement has ended, so that the connection is free for another.</param>
internal readonly record struct RowChunk(List<string?[]> Rows, bool IsLast);

/// <summary>The one connection of a scan, opened on first use. Each statement is a transaction of its own.</summary>
/// <remarks>A connection that cannot be opened is a <see cref="ConnectorException"/>. A statement that fails is a
/// <see cref="TableReadException"/>, and closes the connection.</remarks>
internal sealed class ScanConnection(ScanEngine engine) : IAsyncDisposable
{
    private const int ChunkBytes = 8 * ByteSizes.MiB, CatalogChunkRows = 10_000;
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

    /// <summary>Reads a statement's rows. One that fits into a chunk has ended before the caller sees its rows, so the database holds
    /// nothing for it while they are published.</summary>
    public async IAsyncEnumerable<RowChunk> ReadAsync(ScanStatement statement, int chunkRows, [EnumeratorCancellation] CancellationToken ct)
    {
        await using var command = CommandOf(await OpenAsync(ct), statement);
        var reader = await GuardAsync(() => command.ExecuteReaderAsync(ct), ct);
        var isLast = false;
        try
        {
            while (!isLast)
            {
                var chunk = await GuardAsync(() => ReadChunkAsync(reader, statement, chunkRows, ct), ct);
                isLast = chunk.IsLast;

                // In Firebird, even a statement that has ended keeps its table from being dropped.
                if (isLast) await command.DisposeAsync();
                yield return chunk;
            }
        }
        finally
        {
            if (!isLast) await AbandonAsync(command, reader);
        }
    }

    public async Task<List<string?[]>> ReadAllAsync(ScanStatement statement, CancellationToken ct) =>
        [.. (await ReadAsync(statement, CatalogChunkRows, ct).ToListAsync(ct)).SelectMany(chunk => chunk.Rows)];

    /// <summary>Reads what a driver says about a statement's columns.</summary>
    public async Task<T> DescribeAsync<T>(
        ScanStatement statement, CommandBehavior behavior, Func<DbDataReader, T> read, CancellationToken ct)
    {
        await using var command = CommandOf(await OpenAsync(ct), statement);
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

    /// <summary>Call it before a pause. An empty transaction makes the server release the last statement, which would block DDL.</summary>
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

    private async Task<RowChunk> ReadChunkAsync(DbDataReader reader, ScanStatement statement, int chunkRows, CancellationToken ct)
    {
        var (columns, rows, bytes) = (statement.Results, new List<string?[]>(), 0L);
        for (var i = 0; statement.ChecksTypes && i < columns.Length; i++)
        {
            if (engine.TypeNameOf(reader, i) != columns[i].TypeName) throw new TableReadException($"{columns[i].Name} has another type");
        }

        while (rows.Count < chunkRows && bytes < ChunkBytes)
        {
            if (!await reader.ReadAsync(ct))
            {
                await reader.DisposeAsync();
                return new(rows, IsLast: true);
            }

            rows.Add(RowOf(reader, columns));
            bytes += Change.BytesOf(rows[^1]);
        }

        return new(rows, IsLast: false);
    }

    private string?[] RowOf(DbDataReader reader, ScanColumn[] columns)
    {
        var (row, place) = (new string?[columns.Length], 0);
        try
        {
            for (; place < row.Length; place++) row[place] = engine.TextOf(reader, place, columns[place].Type!.Data.Kind);
            return row;
        }
        catch (Exception cause) when (cause is FormatException or OverflowException or InvalidCastException or ArgumentException)
        {
            // The message of the cause may quote a masked value.
            var remedy = engine is SqliteEngine ? "add the column to the setting text-columns" : "convert the column in a query";
            var (name, type) = (columns[place].Name, columns[place].Type!.Data.OrNull(false));
            throw new TableReadException($"the column {name} has a value that does not fit the type {type}: correct the row, or {remedy}");
        }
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
            throw new TableReadException(MessageOf(cause).TrimEnd('.'), cause);
        }
    }
}
