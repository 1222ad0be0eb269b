using ActorBroker.Streams;

namespace ActorBroker.Samples.Streams;

/// <summary>Builds an inverted index from the changelog of a product table, such as a CDC connector produces: word → the products whose
/// name contains it.</summary>
public static class SearchTable
{
    public static Topology Build()
    {
        var topology = new Topology("search-table");
        topology.Table<string, Product?>("products").ToStream()
            .Aggregate(
                "words", new Words([], []), (before, product) => new Words(product?.Name.ToLowerInvariant().Split(' ') ?? [], before.Now))
            .ToStream()
            .SelectMany(words => words.Value.Before.Except(words.Value.Now).Select(word => new Change(word, words.Key, IsThere: false))
                .Concat(words.Value.Now.Except(words.Value.Before).Select(word => new Change(word, words.Key, IsThere: true))))
            .KeyBy(change => change.Value.Word, "by-word")
            .Aggregate<string[]>(
                "products-of-word", [], (products, change) =>
                    [.. products.Where(product => product != change.Product), .. change.IsThere ? [change.Product] : Array.Empty<string>()])
            .To("search");
        return topology;
    }

    internal static IEnumerable<(string Topic, string Key, object Value)> Events(Random random)
    {
        string[] words = ["red", "green", "small", "large", "shoe", "hat", "coat"];
        yield return ("products", $"product-{random.Next(20)}",
            new Product($"{words[random.Next(2)]} {words[2 + random.Next(2)]} {words[4 + random.Next(3)]}"));
    }
}

/// <summary>A row of the table; the record's key is its id.</summary>
public sealed record Product(string Name);

/// <summary>The words of a product's name, and those that it had before.</summary>
public sealed record Words(IReadOnlyList<string> Now, IReadOnlyList<string> Before);

/// <summary>A word was added to or removed from a product's name.</summary>
public sealed record Change(string Word, string Product, bool IsThere);
