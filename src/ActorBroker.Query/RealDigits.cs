using System.Text.RegularExpressions;
using DuckDB.NET.Data;

namespace ActorBroker.Query;

/// <summary>DuckDB's JSON widens a real to a double, and so prints 20.31 as 20.309999465942383. A cast through text keeps its digits.
/// </summary>
internal static partial class RealDigits
{
    /// <summary>The select list that gives all columns of a source, with doubles for its reals at any depth.</summary>
    public static string ColumnsOf(SqlEngine engine, string source)
    {
        var casts = from column in engine.Read($"SELECT column_name, column_type FROM (DESCRIBE FROM {source})").Skip(1).ToList()
                    let name = SqlEngine.Identifier(column[0]!)
                    let text = WithReals(column[1]!, "VARCHAR")
                    where text != column[1] && IsTypeName(engine, text)
                    select $"{name}::{text}::{WithReals(column[1]!, "DOUBLE")} AS {name}";
        return string.Join(", ", casts) is [_, ..] list ? $"* REPLACE ({list})" : "*";
    }

    private static string WithReals(string type, string instead) =>
        QuotedOrReal().Replace(type, token => token.Value == "FLOAT" ? instead : token.Value);

    /// <summary>False for a struct whose fields have no names, which no cast can express.</summary>
    private static bool IsTypeName(SqlEngine engine, string type)
    {
        try
        {
            engine.Execute($"SELECT NULL::{type}");
            return true;
        }
        catch (DuckDBException)
        {
            return false;
        }
    }

    /// <summary>Names and the values of an enum are matched too, so that the words inside them are skipped.</summary>
    [GeneratedRegex(@"""[^""]*""|'[^']*'|\bFLOAT\b")]
    private static partial Regex QuotedOrReal();
}
