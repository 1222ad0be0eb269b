namespace ActorBroker.Connect.Tests.Validation;

/// <summary>Which subschema a reference selects. Single quotes stand for double ones.</summary>
public sealed class JsonReferenceTests
{
    private const string Draft7 = "'$schema':'http://json-schema.org/draft-07/schema#',";

    private const string TwoCodes = """
        '$id':'https://shop.example/new/','items':{'$id':'../old/','$ref':'code'},
        'definitions':{'new':{'$id':'code','type':'string'},'old':{'$id':'../old/code','type':'integer'}}
        """;

    private const string Pages = """
        'properties':{'names':{'$ref':'names'},'counts':{'$ref':'counts'},'flags':{'$ref':'page'}},
        '$defs':{
          'page':{'$id':'page','items':{'$dynamicRef':'#row'},'$defs':{'row':{'$dynamicAnchor':'row','type':'boolean'}}},
          'names':{'$id':'names','$ref':'page','$defs':{'row':{'$dynamicAnchor':'row','type':'string'}}},
          'counts':{'$id':'counts','$ref':'page','$defs':{'row':{'$dynamicAnchor':'row','type':'integer'}}}}
        """;

    [Theory]
    [InlineData("'$dynamicAnchor':'part','type':'object','properties':{'child':{'$dynamicRef':'#part'}}", "{'child':{}}", "{'child':1}")]
    [InlineData("'$ref':'#sku','$defs':{'s':{'$dynamicAnchor':'sku','type':'string'}}", "'a'", "1")]
    [InlineData("'$dynamicRef':'#/$defs/a','$defs':{'a':{'properties':{'a':{}}}},'unevaluatedProperties':false", "{'a':1}", "{'b':1}")]
    [InlineData(Pages, "{'names':['a'],'counts':[1],'flags':[true]}", "{'names':['a'],'counts':['a']}")]
    [InlineData(
        "'$dynamicAnchor':'n','type':'array','items':{'$id':'i','$dynamicRef':'#n','$defs':{'n':{'$anchor':'n','const':1}}}",
        "[1]", "[[]]")]
    [InlineData(
        "'$recursiveAnchor':true,'maxItems':1,'$ref':'t','$defs':{'t':{'$id':'t','$recursiveAnchor':true,'items':{'$recursiveRef':'#'}}}",
        "[[1]]", "[[1,2]]")]
    [InlineData("'$recursiveAnchor':true,'maxItems':1,'$ref':'t','$defs':{'t':{'$id':'t','items':{'$recursiveRef':'#'}}}",
        "[[1,2]]", "[1,2]")]
    public void Dynamic_reference_selects_the_outermost_anchor_on_its_path(string keywords, string valid, string invalid) =>
        Check(keywords, valid, invalid);

    [Theory]
    [InlineData(Draft7 + TwoCodes, "['a']", "[1]")]
    [InlineData(TwoCodes, "[1]", "['a']")]
    [InlineData(Draft7 + "'items':{'$id':'item','$ref':'#/definitions/a','definitions':{'a':{'type':'string'}}}", "['a']", "[1]")]
    public void Draft_7_ignores_an_ID_beside_a_reference_unless_only_that_resolves_it(string keywords, string valid, string invalid) =>
        Check(keywords, valid, invalid);

    private static void Check(string keywords, string valid, string invalid)
    {
        var schema = new OneSchema("JSON", $"{{{keywords}}}".Replace('\'', '"'));

        Assert.Null(schema.Check(valid.Replace('\'', '"')));
        Assert.Contains("; expected", schema.Check(invalid.Replace('\'', '"')), StringComparison.Ordinal);
    }
}
