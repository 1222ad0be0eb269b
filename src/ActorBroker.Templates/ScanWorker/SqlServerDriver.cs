using System.Data;
using System.Data.Common;
using System.Data.SqlTypes;
using ActorBroker.Connect;
using Microsoft.Data.SqlClient;

namespace ScanWorker;

/// <summary>Reads SQL Server 2012 or later, and Azure SQL.</summary>
internal sealed class SqlServerDriver : ScanDriver
{
    public SqlServerDriver()
        : base(SqlClientFactory.Instance) => (OpeningQuote, ClosingQuote, UpperCasesNames) = ('[', ']', false);

    /// <summary>Of the hidden columns, only a temporal table's can be selected. The functions know only the current database.</summary>
    public override string? ColumnsQuery(IReadOnlyList<string> table) => table.Count > 2 ? null : $"""
        SELECT name FROM sys.columns WHERE object_id = OBJECT_ID({Literal(table)})
        AND HAS_PERMS_BY_NAME({Literal(table)}, 'OBJECT', 'SELECT', name, 'COLUMN') = 1
        AND (ISNULL(COLUMNPROPERTY(object_id, name, 'IsHidden'), 0) = 0 OR COLUMNPROPERTY(object_id, name, 'GeneratedAlwaysType') > 0)
        ORDER BY column_id
        """;

    /// <summary>The driver would report a unique clustered index instead of the primary key.</summary>
    public override string PrimaryKeyQuery(IReadOnlyList<string> table) => $"""
        SELECT c.name FROM {Catalog(table)}.indexes i
        JOIN {Catalog(table)}.index_columns k ON k.object_id = i.object_id AND k.index_id = i.index_id
        JOIN {Catalog(table)}.columns c ON c.object_id = k.object_id AND c.column_id = k.column_id
        WHERE i.object_id = OBJECT_ID({Literal(table)}) AND i.is_primary_key = 1 AND k.key_ordinal > 0 ORDER BY k.key_ordinal
        """;

    /// <summary>The user sees a policy only with VIEW DEFINITION on it. Versions before 2016 have neither policies nor these
    /// views.</summary>
    public override string RowPoliciesQuery(IReadOnlyList<string> table)
    {
        var query = $"""
            SELECT p.name FROM {Catalog(table)}.security_policies p JOIN {Catalog(table)}.security_predicates f ON f.object_id = p.object_id
            WHERE f.target_object_id = OBJECT_ID({Literal(table)}) AND f.predicate_type_desc = 'FILTER' AND p.is_enabled = 1
            """;
        return $"IF OBJECT_ID('sys.security_policies') IS NOT NULL EXEC ({Literal(query)})";
    }

    /// <summary>Types such as geography have a name with dots, and would need an assembly of their own. Convert them in a query.</summary>
    public override Type? TypeOf(DbDataReader reader, int ordinal) => reader.GetDataTypeName(ordinal) switch
    {
        "date" => typeof(DateOnly),
        "time" => typeof(TimeOnly),
        var name when name.Contains('.', StringComparison.Ordinal) => null,
        _ => reader.GetFieldType(ordinal),
    };

    /// <summary>The driver reports no scale for money.</summary>
    public override (int Precision, int Scale)? DigitsOf(DbDataReader reader, int ordinal) => reader.GetDataTypeName(ordinal) switch
    {
        "money" => (19, 4),
        "smallmoney" => (10, 4),
        _ => null,
    };

    /// <summary>A decimal column is read as text, because it can have more digits than .NET's decimal.</summary>
    public override object ValueOf(DbDataReader reader, int ordinal) => reader.GetProviderSpecificFieldType(ordinal) == typeof(SqlDecimal)
        ? ((SqlDecimal)reader.GetProviderSpecificValue(ordinal)).ToString()
        : reader.GetValue(ordinal);

    /// <summary>With another type than its column's, a parameter would be rounded, or keep SQL Server from using an index.</summary>
    public override void Bind(DbParameter parameter, string columnType, object value)
    {
        var sql = (SqlParameter)parameter;
        if (Enum.TryParse<SqlDbType>(columnType, ignoreCase: true, out var type)) sql.SqlDbType = type;
        sql.Value = value is string digits && type == SqlDbType.Decimal ? SqlDecimal.Parse(digits) : value;
    }

    private static string Catalog(IReadOnlyList<string> table) => table is [var database, _, _] ? $"{Quote(database)}.sys" : "sys";

    private static string Quote(string name) => $"[{name.Replace("]", "]]", StringComparison.Ordinal)}]";

    private static string Literal(IReadOnlyList<string> table) => Literal(string.Join('.', table.Select(Quote)));

    private static string Literal(string text) => $"N'{text.Replace("'", "''", StringComparison.Ordinal)}'";
}
