using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActorBroker.Controller;
using ActorBroker.Controller.Replication;
using ActorBroker.Replication;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Tests.Controller;

/// <summary>Renaming a type or a property must not change what nodes send or store.</summary>
public sealed class WireNamesTests
{
    /// <summary>One of each message as release 1.5.0 wrote it: the manifest, the JSON, and any further bytes in hexadecimal. A
    /// ticket's <c>Events</c> and the <c>Saved</c> of <c>ChangeTrash</c> are left out, because that release does without them.</summary>
    private const string Released = "tests/ActorBroker.Tests/Controller/peer-messages-1.5.0.tsv";

    private readonly ControllerSerializer _serializer = new(null!) { IsForLinks = true };

    [Fact]
    public void Messages_of_1_5_0_are_read_and_written_with_the_same_names_and_values()
    {
        var rows = Repository.Read(Released).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(row => row.Split('\t'))
            .ToArray();
        Assert.Equal(95, rows.Length);
        foreach (var row in rows)
        {
            var (manifest, json, rest) = (row[0], Encoding.UTF8.GetBytes(row[1]), Convert.FromHexString(row.ElementAtOrDefault(2) ?? ""));
            var message = _serializer.FromBinary(
                json.Length == 0 ? rest : [.. BitConverter.GetBytes(json.Length), .. json, .. rest], manifest);
            var written = _serializer.ToBinary(message);

            Assert.Equal(manifest, _serializer.Manifest(message));
            var restAt = json.Length == 0 ? 0 : sizeof(int) + BitConverter.ToInt32(written);
            Assert.Equal(rest, written[restAt..]);
            if (json.Length > 0)
            {
                var (released, current) = (JsonNode.Parse(json)!, JsonNode.Parse(written.AsSpan(sizeof(int)..restAt)));
                Assert.True(JsonNode.DeepEquals(released, WithoutAdditions(current, released)), $"{released}\nis now\n{current}");
            }
        }
    }

    /// <summary>Public properties of public types are exempt, because the public API analyzer already prevents renaming them.</summary>
    [Fact]
    public void Serialized_properties_of_internal_types_have_explicit_names()
    {
        Type[] kinds = [typeof(IPeerMessage), typeof(IControllerCommand), typeof(IStored), typeof(CommandReceipt)];
        var replies = ControllerSamples.All().OfType<CommandResponded>().Select(sample => sample.Reply.GetType());
        var pending = new Stack<Type>(typeof(IStored).Assembly.GetTypes().Where(type => kinds.Any(type.IsAssignableTo)).Concat(replies));
        HashSet<Type> seen = [typeof(RaftEnvelope)];    // it has a binary format
        List<string> unnamed = [];
        while (pending.TryPop(out var type))
        {
            foreach (var inner in type.GetGenericArguments().Append(type.GetElementType()).OfType<Type>())
            {
                pending.Push(inner);
            }

            foreach (var property in type.Assembly == typeof(IStored).Assembly && seen.Add(type) ? Serialized(type) : [])
            {
                pending.Push(property.PropertyType);
                if (!(type.IsVisible && property.GetMethod!.IsPublic) && !property.IsDefined(typeof(JsonPropertyNameAttribute)))
                {
                    unnamed.Add($"{type.Name}.{property.Name}");
                }
            }
        }

        Assert.True(unnamed.Count == 0, $"These need [JsonPropertyName]: {string.Join(' ', unnamed)}");
    }

    private static IEnumerable<PropertyInfo> Serialized(Type type) => type
        .GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Where(property => property.CanWrite && (property.GetMethod!.IsPublic || property.IsDefined(typeof(JsonIncludeAttribute)))
            && property.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition != JsonIgnoreCondition.Always);

    /// <summary>Later releases may add properties, which older nodes ignore.</summary>
    private static JsonNode? WithoutAdditions(JsonNode? current, JsonNode? released) => (current, released) switch
    {
        (JsonObject now, JsonObject before) => new JsonObject(now.Where(each => before.ContainsKey(each.Key))
            .Select(each => KeyValuePair.Create(each.Key, WithoutAdditions(each.Value, before[each.Key])))),
        (JsonArray now, JsonArray before) =>
            new JsonArray([.. now.Select((item, i) => WithoutAdditions(item, before.ElementAtOrDefault(i)))]),
        _ => current?.DeepClone(),
    };
}
