request DescribeUserScramCredentialsRequest key=50 versions=0 flexible=0+
  Users []UserName 0+ null=0+
    Name string 0+
  IncludeVerifiers bool 0+ tag=1000:0+ default=false

response DescribeUserScramCredentialsResponse key=50 versions=0 flexible=0+
  ThrottleTimeMs int32 0+
  ErrorCode int16 0+
  ErrorMessage string 0+ null=0+
  Results []DescribeUserScramCredentialsResult 0+
    User string 0+
    ErrorCode int16 0+
    ErrorMessage string 0+ null=0+
    CredentialInfos []CredentialInfo 0+
      Mechanism int8 0+
      Iterations int32 0+
      Verifier string 0+ null=0+ tag=1000:0+ default=null
