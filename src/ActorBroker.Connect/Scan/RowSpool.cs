using Microsoft.Data.Sqlite;

namespace ActorBroker.Connect.Scan;

/// <summary>Keeps the rows of a long result until they are published, so that its statement can end. They are in a temporary file that
/// SQLite deletes itself, beside the <see cref="HashFile"/>.</summary>
internal sealed class RowSpool(int columns) : IDisposable
{
    private SqliteConnection? _file;

    /// <summary>The chunks that were added.</summary>
    public int Count { get; private set; }

    public void Add(List<string?[]> rows)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var row in rows)
        {
            foreach (var text in row)
            {
                writer.Write(text is not null);
                if (text is not null) writer.Write(text);
            }
        }

        Run("INSERT INTO chunks (rowid, rows) VALUES (@number, @rows)", new("number", Count++), new("rows", bytes.ToArray()));
    }

    /// <param name="number">Counted from 0.</param>
    public List<string?[]> Read(int number)
    {
        var bytes = (byte[])Run("SELECT rows FROM chunks WHERE rowid = @number", new SqliteParameter("number", (object)number))!;
        using var reader = new BinaryReader(new MemoryStream(bytes));
        List<string?[]> rows = [];
        while (reader.BaseStream.Position < bytes.Length)
        {
            var row = new string?[columns];
            for (var place = 0; place < columns; place++) row[place] = reader.ReadBoolean() ? reader.ReadString() : null;
            rows.Add(row);
        }

        return rows;
    }

    public void Dispose() => _file?.Dispose();

    private object? Run(string sql, params SqliteParameter[] arguments)
    {
        try
        {
            using var command = Open().CreateCommand();
            command.CommandText = sql;
            command.Parameters.AddRange(arguments);
            return command.ExecuteScalar();
        }
        catch (SqliteException failure)
        {
            throw new TableReadException(
                $"the worker cannot keep its rows in a temporary file: {failure.Message} {HashFile.SpaceRemedy}", failure);
        }
    }

    private SqliteConnection Open()
    {
        if (_file is not null) return _file;
        (_file = new("Data Source=;Pooling=false")).Open();
        using var command = _file.CreateCommand();
        command.CommandText = "PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; CREATE TABLE chunks (rows); BEGIN";
        command.ExecuteNonQuery();
        return _file;
    }
}
