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

    /// <summary>Types such as geography have a name with dots, and would need an assembly of their own. Convert them in a query.</summary>
    public override Type? TypeOf(DbDataReader reader, int ordinal) => reader.GetDataTypeName(ordinal) switch
    {
        "date" => typeof(DateOnly),
        "time" => typeof(TimeOnly),
        var name when name.Contains('.', StringComparison.Ordinal) => null,
        _ => reader.GetFieldType(ordinal),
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
}
