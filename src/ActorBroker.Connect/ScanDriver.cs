using System.Data.Common;

namespace ActorBroker.Connect;

/// <summary>Lets connectors of the kind <c>scan</c> read a database through its ADO.NET driver. The defaults follow the SQL standard.
/// Register it with <see cref="ConnectOptions.WithScanDriver"/>.</summary>
/// <remarks>All connectors of a worker share the instance, so its methods must be thread-safe.</remarks>
public class ScanDriver(DbProviderFactory factory)
{
    /// <summary>The character that begins a quoted name.</summary>
    public char OpeningQuote { get; init; } = '"';

    /// <summary>The character that ends a quoted name. It is doubled inside a name.</summary>
    public char ClosingQuote { get; init; } = '"';

    /// <summary><c>@</c> or <c>:</c> for named parameters; <c>$</c> for numbered ones; <c>?</c> for positional ones.</summary>
    public char ParameterMarker { get; init; } = '@';

    /// <summary>Whether a table name without quotes means that name in upper case.</summary>
    public bool UpperCasesNames { get; init; } = true;

    /// <summary>Follows <c>ORDER BY</c>, skips <c>{0}</c> rows, and returns the next one.</summary>
    public string SkipClause { get; init; } = "OFFSET {0} ROWS FETCH NEXT 1 ROWS ONLY";

    internal DbProviderFactory Factory => factory;

    /// <summary>Sets the driver's own options of a command, before it runs.</summary>
    public virtual void Prepare(DbCommand command)
    {
    }

    /// <summary>Gives a query of the catalog for the names of the columns that the user may read, in their order, invisible ones
    /// too.</summary>
    /// <param name="table">The parts of the exact name of a table or a view, without quotes. The last is its own name.</param>
    /// <returns>With null, or a query without rows, the columns are those of <c>SELECT *</c>.</returns>
    public virtual string? ColumnsQuery(IReadOnlyList<string> table) => null;

    /// <summary>Gives a query of the catalog for the names of the primary key's columns, in the order of its index.</summary>
    /// <param name="table">As for <see cref="ColumnsQuery"/>.</param>
    /// <returns>With null, or a query without rows, the key is what <see cref="System.Data.CommandBehavior.KeyInfo"/> reports.</returns>
    public virtual string? PrimaryKeyQuery(IReadOnlyList<string> table) => null;

    /// <summary>Gives a query of the catalog for the names of the policies that can hide rows from the user. A table with such a policy
    /// waits with an alarm, unless the connector has <c>hidden-rows=ignore</c>.</summary>
    /// <param name="table">As for <see cref="ColumnsQuery"/>.</param>
    /// <returns>Null if the database has no row-level security.</returns>
    public virtual string? RowPoliciesQuery(IReadOnlyList<string> table) => null;

    /// <summary>Gives the type with which a column is published. It is called before any row is read.</summary>
    /// <returns>A primitive type, <see cref="decimal"/>, <see cref="string"/>, a byte array, <see cref="Guid"/>, <see cref="DateOnly"/>,
    /// <see cref="TimeOnly"/>, <see cref="DateTime"/>, <see cref="DateTimeOffset"/> or <see cref="TimeSpan"/>. Any other type, or null,
    /// keeps the table from being captured, with an alarm.</returns>
    public virtual Type? TypeOf(DbDataReader reader, int ordinal) => reader.GetFieldType(ordinal);

    /// <summary>Gives the digits of a column of the type <see cref="decimal"/>, or null for those of the reader's schema.</summary>
    public virtual (int Precision, int Scale)? DigitsOf(DbDataReader reader, int ordinal) => null;

    /// <summary>Reads a value of the current row that is not NULL.</summary>
    /// <returns>A value of one of the types of <see cref="TypeOf"/>. A number may be its invariant text, with any number of
    /// digits.</returns>
    public virtual object ValueOf(DbDataReader reader, int ordinal) => reader.GetValue(ordinal);

    /// <summary>Sets a parameter that is compared with a key or cursor column.</summary>
    /// <param name="columnType">What <see cref="DbDataReader.GetDataTypeName"/> gives for that column.</param>
    /// <param name="value">Dates are a <see cref="DateTime"/>, and times a <see cref="TimeSpan"/>. A number that
    /// <see cref="decimal"/> cannot hold is text.</param>
    public virtual void Bind(DbParameter parameter, string columnType, object value) => parameter.Value = value;
}
