using System.Data.Common;
using System.Globalization;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>One connection to PostgreSQL, opened on first use.</summary>
internal sealed class Database(string address) : IAsyncDisposable
{
    private NpgsqlConnection? _connection;
    private bool _retriesLocks;

    /// <summary>Reads a setting that is an Npgsql connection string, for sessions with times in ISO format and UTC.</summary>
    public static string AddressOf(ConnectorContext context, string setting)
    {
        var address = LocalAddressOf(context, setting);
        address.Options += " -c DateStyle=ISO -c TimeZone=UTC";

        // This keyword, or else the worker's variable PGTZ, would override the option.
        address.Timezone = "UTC";
        return address.ConnectionString;
    }

    /// <summary>Like <see cref="AddressOf"/>, for sessions that keep the database's time zone and date style.</summary>
    public static NpgsqlConnectionStringBuilder LocalAddressOf(ConnectorContext context, string setting)
    {
        var address = ConnectionStrings.OfServer<NpgsqlConnectionStringBuilder>(
            context.Settings, setting, prefix: "", "an Npgsql connection string",
            files: ["Passfile", "SSL Certificate", "SSL Key", "Root Certificate"]);

        // In these modes, Npgsql ignores the authority.
        if (!string.IsNullOrEmpty(address.RootCertificate) && address.SslMode is SslMode.Allow or SslMode.Prefer or SslMode.Require)
        {
            address.SslMode = SslMode.VerifyCA;
        }

        // Otherwise Npgsql sends the password of the worker's OS account.
        if (string.IsNullOrEmpty(address.Password) && address.Passfile is null) address.Password = "-";
        if (!address.ShouldSerialize("GSS Encryption Mode")) address.GssEncryptionMode = GssEncryptionMode.Disable;
        if (!address.ShouldSerialize("Command Timeout")) address.CommandTimeout = 600;
        (address.Pooling, address.TcpKeepAliveTime) = (false, 30);
        address.ApplicationName ??= $"actorbroker {context.Name}";
        address.Options += " -c IntervalStyle=iso_8601 -c bytea_output=hex -c extra_float_digits=3";

        // All values are read as text, and Npgsql fails at an array of a domain over an array if it knows that type. The replication
        // connection has no other way to this option than its connection string.
        address["Server Compatibility Mode"] = "NoTypeLoading";
        return address;
    }

    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    public static string Quote(IEnumerable<string> names) => string.Join(", ", names.Select(Quote));

    public static string Literal(string text) =>
        $"E'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    public static string ArrayOf(IEnumerable<uint> ids) => $"{{{string.Join(',', ids)}}}";

    public static uint IdOf(string? text) => uint.Parse(text!, CultureInfo.InvariantCulture);

    public static int NumberOf(string? text) => int.Parse(text!, CultureInfo.InvariantCulture);

    public async Task<int> VersionAsync(CancellationToken ct) => (await OpenAsync(ct)).PostgreSqlVersion.Major;

    /// <summary>Creates a command that returns its results in text format. The server infers the types of the arguments <c>$1</c>,
    /// <c>$2</c> and so on.</summary>
    public async Task<NpgsqlCommand> CommandAsync(string sql, CancellationToken ct, params string[] arguments)
    {
        var command = new NpgsqlCommand(sql, await OpenAsync(ct)) { AllResultTypesAreUnknown = true };
        foreach (var argument in arguments)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = argument, NpgsqlDbType = NpgsqlTypes.NpgsqlDbType.Unknown });
        }

        return command;
    }

    /// <inheritdoc cref="CommandAsync"/>
    public async Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments)
    {
        while (true)
        {
            try
            {
                await using var command = await CommandAsync(sql, ct, arguments);
                await using var reader = await command.ExecuteReaderAsync(ct);
                List<string?[]> rows = [];
                while (await reader.ReadAsync(ct)) rows.Add(ValuesOf(reader));
                return rows;
            }
            catch (PostgresException locked) when (_retriesLocks && locked.SqlState == PostgresErrorCodes.LockNotAvailable)
            {
                // The statement has released its other locks, so a migration that needs them has gone ahead.
            }
        }
    }

    /// <summary>Ends every wait for a lock long before the server looks for a deadlock, whose victim could be the application. A statement
    /// is then repeated, except in <see cref="TryAsync"/>, where all transactions belong.</summary>
    public Task GiveWayAsync(CancellationToken ct)
    {
        _retriesLocks = true;

        // The planner overestimates the catalog queries, and would compile each of them.
        return QueryAsync("SET lock_timeout = 50; SET jit = off", ct);
    }

    /// <summary>Does work that can be left for later.</summary>
    /// <param name="undo">The statement that ends the failed transaction, if the work has one.</param>
    /// <returns>The default value if a table is locked, or no longer has the name or the columns that the work uses.</returns>
    public async Task<T?> TryAsync<T>(Func<Task<T>> work, CancellationToken ct, string? undo = null)
    {
        (var retries, _retriesLocks) = (_retriesLocks, false);
        try
        {
            return await work();
        }
        catch (PostgresException altered) when (altered.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.UndefinedTable
            or PostgresErrorCodes.UndefinedColumn or PostgresErrorCodes.InvalidSchemaName)
        {
            if (undo is not null) await QueryAsync(undo, ct);
            return default;
        }
        finally
        {
            _retriesLocks = retries;
        }
    }

    /// <inheritdoc cref="TryAsync{T}"/>
    public Task<bool> TryDoAsync(Func<Task> work, CancellationToken ct) => TryAsync(async () =>
    {
        await work();
        return true;
    }, ct);

    public static string?[] ValuesOf(DbDataReader reader)
    {
        var values = new string?[reader.FieldCount];
        for (var i = 0; i < values.Length; i++) values[i] = reader.IsDBNull(i) ? null : reader.GetString(i);
        return values;
    }

    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task<NpgsqlConnection> OpenAsync(CancellationToken ct)
    {
        if (_connection is null) await (_connection = new NpgsqlConnection(address)).OpenAsync(ct);
        return _connection;
    }
}
