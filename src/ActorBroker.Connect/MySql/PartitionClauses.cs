namespace ActorBroker.Connect.MySql;

/// <summary>The partitions that an <c>ALTER TABLE</c> names.</summary>
/// <param name="Removed">Those that it drops or truncates.</param>
/// <param name="Added">New ones with values of their own. A new <c>HASH</c> partition takes rows of the others instead.</param>
internal sealed record PartitionClauses(List<string> Removed, List<string> Added)
{
    public static PartitionClauses Of(List<SqlTokens> clauses)
    {
        PartitionClauses found = new([], []);
        foreach (var clause in clauses)
        {
            // The commas between the names have split them into clauses.
            if (found.Removed is not [] || clause.Take("DROP", "PARTITION") || clause.Take("TRUNCATE", "PARTITION"))
            {
                clause.Take("IF", "EXISTS");
                found.Removed.Add(clause.Name());
            }
            else if (clause.Has("VALUES") && clause.Take("ADD", "PARTITION", "("))
            {
                found.Added.AddRange(clause.Clauses().Where(each => each.Take("PARTITION")).Select(each => each.Name()));
            }
        }

        return found;
    }
}
