using System.Data;
using System.Globalization;
using System.Net.Sockets;
using System.Reflection;
using System.Text;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>One connection to MariaDB or MySQL, opened on first use, with times in UTC.</summary>
internal sealed class MySqlDatabase(string address) : IAsyncDisposable
{
    private MySqlConnection? _connection;

    /// <summary>The SQL mode of the session. An empty one makes the meaning of statements independent of the server's defaults.</summary>
    public string SqlMode { get; init; } = "";

    /// <summary>The <c>server_id</c> that a source's other connections have reached; null to accept any server.</summary>
    public string? ServerId { get; init; }

    /// <summary>Whether its statements fail instead of waiting for a table's lock. Such a session may be idle for any time.</summary>
    public bool GivesWay { get; init; }

    /// <summary>Reads a setting that is a MySqlConnector connection string.</summary>
    /// <param name="prefix">Precedes the connection string in the setting.</param>
    public static string AddressOf(ConnectorContext context, string setting, string prefix = "")
    {
        var address = ConnectionStrings.OfServer<MySqlConnectionStringBuilder>(
            context.Settings, setting, prefix, "a MySqlConnector connection string",
            files: ["Certificate File", "SSL Cert", "SSL Key", "SSL CA", "Server RSA Public Key File"]);

        // The driver ignores the authority in these modes.
        if (address is { SslCa.Length: > 0, SslMode: MySqlSslMode.Preferred or MySqlSslMode.Required })
        {
            address.SslMode = MySqlSslMode.VerifyCA;
        }

        if (!address.ContainsKey("Default Command Timeout")) address.DefaultCommandTimeout = 600;
        if (address.ApplicationName.Length == 0) address.ApplicationName = $"actorbroker {context.Name}";

        // A server could otherwise ask for any file of the worker, or use the certificates of its OS account.
        (address.AllowLoadLocalInfile, address.CertificateStoreLocation) = (false, MySqlCertificateStoreLocation.None);
        (address.Pooling, address.Keepalive, address.UseCompression, address.AllowUserVariables) = (false, 30, false, true);
        (address.TreatTinyAsBoolean, address.GuidFormat, address.NoBackslashEscapes) = (false, MySqlGuidFormat.None, false);
        return address.ConnectionString;
    }

    public static string Quote(string name) => $"`{name.Replace("`", "``", StringComparison.Ordinal)}`";

    public static string Quote(IEnumerable<string> names) => string.Join(", ", names.Select(Quote));

    /// <summary>A string literal that means the same in every SQL mode.</summary>
    public static string Literal(string text) => $"_utf8mb4 X'{Convert.ToHexString(Encoding.UTF8.GetBytes(text))}'";

    public static long NumberOf(string? text) => long.Parse(text!, CultureInfo.InvariantCulture);

    public async Task<bool> IsMariaDbAsync(CancellationToken ct) =>
        (await OpenAsync(ct)).ServerVersion.Contains("MariaDB", StringComparison.Ordinal);

    /// <summary>Creates a command whose arguments replace the question marks.</summary>
    public async Task<MySqlCommand> CommandAsync(string sql, CancellationToken ct, params object?[] arguments)
    {
        var command = new MySqlCommand(sql, await OpenAsync(ct));
        foreach (var argument in arguments) command.Parameters.Add(new MySqlParameter { Value = argument });
        return command;
    }

    /// <summary>Runs statements, and returns the rows of the last result as text.</summary>
    public async Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params object?[] arguments)
    {
        await using var command = await CommandAsync(sql, ct, arguments);
        await using var reader = await command.ExecuteReaderAsync(ct);
        List<string?[]> rows = [];
        do
        {
            if (reader.FieldCount > 0) rows.Clear();
            while (await reader.ReadAsync(ct)) rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(i => TextOf(reader[i]))]);
        }
        while (await reader.NextResultAsync(ct));

        return rows;
    }

    /// <summary>Ends the transaction, unless the connection has ended or is about to.</summary>
    public Task RollBackAsync(CancellationToken ct) =>
        _connection is { State: ConnectionState.Open } && !ct.IsCancellationRequested ? QueryAsync("ROLLBACK", ct) : Task.CompletedTask;

    public async Task<MySqlConnection> OpenAsync(CancellationToken ct)
    {
        if (_connection is not null) return _connection;
        await (_connection = new MySqlConnection(address)).OpenAsync(ct);
        await QueryAsync("SET time_zone = '+00:00', sql_mode = ?, autocommit = 1, sql_select_limit = 18446744073709551615", ct, SqlMode);
        if (GivesWay) await QueryAsync($"SET wait_timeout = 2000000, lock_wait_timeout = {(await IsMariaDbAsync(ct) ? 0 : 1)}", ct);
        if (ServerId is not null && await QueryAsync("SELECT @@global.server_id", ct) is [[var id]] && id != ServerId)
        {
            throw new ConnectorException(
                $"two connections reached the servers {ServerId} and {id}: the setting from must name one server, not a load balancer");
        }

        return _connection;
    }

    /// <summary>The stream of the open connection, after TLS and authentication. MySqlConnector has no API for it.</summary>
    public Stream TakeStream()
    {
        var session = FieldOf(_connection!, "m_session")!;
        return (Stream)(FieldOf(session, "m_sslStream") ?? FieldOf(session, "m_stream"))!;

        static object? FieldOf(object owner, string name) => (owner.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)
            ?? throw new ConnectorException("this version of MySqlConnector is not supported: use the one that ActorBroker names"))
            .GetValue(owner);
    }

    /// <summary>Cuts the connection in the middle of a result, which closing it would read to its end.</summary>
    public async Task AbortAsync()
    {
        if (_connection is not { State: ConnectionState.Open } connection) return;
        await TakeStream().DisposeAsync();
        _connection = null;
        try
        {
            await connection.DisposeAsync();
        }
        catch (Exception cause) when (cause is MySqlException or IOException or SocketException or InvalidOperationException)
        {
            // The driver has noticed the cut.
        }
    }

    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string? TextOf(object value) => value switch
    {
        DBNull => null,
        byte[] bytes => Encoding.UTF8.GetString(bytes),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };
}
