using System.Text;
using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Tests.Running;

public sealed class TransformTests
{
    private const string Order = "{'id':9007199254740993,'total':12.50,'note':null,'to':{'city':'St. Gallen','pin':7},'extra':{'ok':true}}";
    private static readonly DataType Number = DataType.Of(DataKind.Int64), Text = DataType.Of(DataKind.String).OrNull();
    private static readonly DataType Row = DataType.Row(
        "Order",
        [
            new("id", Number), new("total", DataType.Decimal(5, 2)), new("note", Text),
            new("to", DataType.Row("Address", [new("city", Text), new("pin", Number)]).OrNull()),
            new("extra", DataType.Of(DataKind.Json)), new("_unchanged", DataType.Array(Text).OrNull()),
        ]);

    private static readonly DataType Envelope =
        DataType.Row("Envelope", [new("before", Row), new("after", Row), new("op", Text), new("source", DataType.Row("Source"))]);

    [Theory]
    [InlineData("total = 12.5 AND total > 9", true)]
    [InlineData("total > '9'", false)]
    [InlineData("id = 9007199254740992", false)]
    [InlineData("to.city in (Bern, 'St. Gallen')", true)]
    [InlineData("to.city not in ('St. Gallen')", false)]
    [InlineData("extra.ok = FALSE or extra.none = 1", false)]
    [InlineData("note is null and note != 'it''s'", true)]
    [InlineData("note is not null or note < 1", false)]
    [InlineData("id > 0 or id < 0 and _op = d", true)]
    [InlineData("not (_op = u and _topic = orders)", false)]
    [InlineData("column_of_another_table = 1", true)]
    [InlineData("total? > 13 or 'id'? < 0", false)]
    public void A_filter_treats_plain_and_typed_changes_alike(string filter, bool passes) => Assert.All(
        BothForms($"{{'after':{Order},'op':'u','source':{{}}}}"),
        record => Assert.Equal((null, !passes), (Of($"filter={filter}").Apply(ref record), record.IsDropped)));

    [Theory]
    [InlineData("{'before':{'id':1},'after':null,'op':'d','source':{}}")]
    [InlineData("{'after':null,'op':'t','source':{}}")]
    [InlineData("{'after':{'id':1,'_unchanged':['note']},'op':'u','source':{}}")]
    public void A_change_that_does_not_carry_the_field_passes_the_filter(string change) => Assert.All(
        BothForms(change), record => Assert.Equal((null, false), (Of("filter=note = x").Apply(ref record), record.IsDropped)));

    [Theory]
    [InlineData("a =", "needs a value at its end")]
    [InlineData("a = 'x", "needs a value in place of '")]
    [InlineData("a like b", "in place of like")]
    [InlineData("a = 1 && b = 2", "needs `and` or `or` in place of &&")]
    [InlineData("((((((((((((((((((((((((((((((((((a", "nested more than 32")]
    public void A_malformed_filter_is_refused(string filter, string expected) =>
        Assert.Contains(expected, Assert.Throws<ConnectorException>(() => Of($"filter={filter}")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("{topic}-{field:to.city}", "orders-St._20Gallen")]
    [InlineData("{field:note}", "it has no note")]
    [InlineData("__{field:id}", "gives no valid name")]
    public void A_route_takes_its_target_from_a_field(string route, string expected) => Assert.All(
        BothForms($"{{'after':{Order},'op':'c','source':{{}}}}"),
        record => Assert.Contains(expected, Of($"route={route}").Apply(ref record) ?? record.Topic, StringComparison.Ordinal));

    [Fact]
    public void A_route_has_at_most_a_thousand_targets()
    {
        var transforms = Of("route=t{field:id}");

        var records = Enumerable.Range(0, 1002).Select(id => Plain($"{{'id':{id % 1001}}}"));

        var problem = Assert.Single(records.Select(record => transforms.Apply(ref record)).OfType<string>());
        Assert.Contains("limit of 1000", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Field_rules_change_the_type_with_the_value()
    {
        var record = BothForms($"{{'before':{Order},'after':{{'total':1,'_unchanged':['to','note']}},'op':'u','source':{{}}}}")[1];

        Assert.Null(Of("flatten=on", "pick=total,to_city,to_pin", "mask=to_pin", "rename.to_city=city").Apply(ref record));

        var (type, value) = record.TypedValue!.Value;
        Assert.Equal("row<total decimal(5,2), city string?, to_pin string?, _unchanged array<string?>?>", $"{type.Fields[1].Type}");
        Assert.Equal(
            "{'before':{'total':12.50,'city':'St. Gallen','to_pin':'***','_unchanged':null},"
                + "'after':{'total':1,'city':null,'to_pin':null,'_unchanged':['city','to_pin']},'op':'u','source':{}}",
            RowJson.ToJson(type, value).Replace('"', '\''));
    }

    [Theory]
    [InlineData("inside the JSON field extra", "flatten=on", "mask=extra_ok")]
    [InlineData("would have the name id", "rename.note=id")]
    [InlineData("a route would reveal", "mask=note", "route={field:note}")]
    [InlineData("a route would reveal", "mask=City", "route={field:to.city}")]
    [InlineData("a route would reveal", "mask=to?", "route={field:to.city}")]
    public void Rules_that_fit_no_record_stop_the_connector(string expected, params string[] settings)
    {
        var record = BothForms($"{{'after':{Order},'op':'c','source':{{}}}}")[1];

        Assert.Contains(
            expected, Assert.Throws<ConnectorException>(() => Of(settings).Apply(ref record)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_masked_inner_object_is_not_flattened()
    {
        var record = Plain("{'a':{'b':{'c':1}}}");

        Of("flatten=on", "mask=a_b").Apply(ref record);

        Assert.Equal("""{"a_b":"***"}""", Encoding.UTF8.GetString(record.Value!));
    }

    [Theory]
    [InlineData("'to':{'city':'St. Gallen','pin':'***'},'extra':{'ok':'***'}", "mask=PIN,Ok?")]
    [InlineData("'to_city':'St. Gallen','to_pin':'***'", "mask=pin", "flatten=on")]
    public void A_mask_ignores_case_and_reaches_nested_fields(string expected, params string[] settings) =>
        Assert.All(BothForms($"{{'after':{Order},'op':'c','source':{{}}}}"), record =>
        {
            Assert.Null(Of(settings).Apply(ref record));
            var value = record.TypedValue is { } typed ? RowJson.ToJson(typed.Type, typed.Value) : Encoding.UTF8.GetString(record.Value!);
            Assert.Contains(expected, value.Replace('"', '\''), StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(
        "[{'a': 1, 'Pin': {'x': [1]}, 'pin': null, 'p\\u0069n': 'x'}]", "[{'a': 1, 'Pin': '***', 'pin': null, 'p\\u0069n': '***'}]")]
    [InlineData("{'a': 'pin'}", "{'a': 'pin'}")]
    [InlineData("{'a': 1, 'pin'", "'***'")]
    public void A_mask_changes_nothing_else_in_an_array_of_JSON_values(string json, string expected)
    {
        var type = DataType.Row("Row", new DataField("docs", DataType.Array(DataType.Of(DataKind.Json))));
        var record = Plain("") with { TypedValue = new(type, new object?[] { new object?[] { json.Replace('\'', '"') } }) };

        Assert.Null(Of("mask=pin").Apply(ref record));

        Assert.Equal(expected.Replace('\'', '"'), ((object?[])((object?[])record.TypedValue!.Value.Value!)[0]!)[0]);
    }

    [Fact]
    public void A_mask_for_a_member_of_the_key_is_refused()
    {
        var record = Plain("{'id':{'email':'a'}}") with { Key = Batches.Bytes("""{"id":{"email":"a"}}""") };

        Assert.Contains("in the records' keys", Assert.Throws<ConnectorException>(() => Of("mask=EMAIL").Apply(ref record)).Message);
    }

    [Theory]
    [InlineData(null, "mask=PIN,ok,late?", "pick=to,late?", "filter=to.city = x and extra.ok = y and late? = z and _op = c")]
    [InlineData(null, "flatten=on", "mask=to_pin", "pick=to_city")]
    [InlineData(null, "mask=late,late?")]
    [InlineData("mask names to.pin, but the fields are id, total, note, to, city, pin, extra, ok: correct", "mask=to.pin")]
    [InlineData("pick names city, ID, but the fields are id, total, note, to, extra: correct the name, or write city? if", "pick=city,ID")]
    [InlineData("pick names to, but the fields are id, total, note, to_city, to_pin", "flatten=on", "pick=to")]
    [InlineData("filter names to.cty, but the fields are id, total, note, to, to.city, to.pin, extra, extra.ok", "filter=to.cty = x")]
    public void Each_name_must_match_a_field_as_its_setting_reaches_it(string? problem, params string[] settings) =>
        Assert.All(BothForms($"{{'after':{Order},'op':'c','source':{{}}}}"), record =>
        {
            var transforms = Of(settings);
            transforms.Observe(record);
            if (problem is null) Assert.Null(transforms.Names.Problem);
            else Assert.Contains(problem, transforms.Names.Problem, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("duplicate key: Key (n)=(7) exists", "duplicate key: Key (n)=… exists")]
    [InlineData("\"n\" cannot be \"x\" or 'it's', and ada@example.org isn't valid", "\"n\" cannot be … or …, and … isn't valid")]
    public void The_reason_of_a_dead_letter_with_hidden_fields_quotes_no_value(string reason, string expected) => Assert.Equal(
        expected,
        HiddenRejections.WithoutContent(new(null, Batches.Bytes("""{"n":7,"to":"ada@example.org"}"""), [], "", reason), []).Reason);

    private static Transforms Of(params string[] settings) => new(Batches.Context(".", settings).Settings);

    private static TransformRecord Plain(string json) => new("orders", null, Batches.Bytes(json.Replace('\'', '"')), null);

    private static TransformRecord[] BothForms(string change)
    {
        var plain = Plain(change);
        return [plain, plain with { Value = null, TypedValue = new(Envelope, RowJson.Read(Envelope, RowJson.ElementOf(plain.Value))) }];
    }
}
