request DeleteAclsRequest key=31 versions=0-3 flexible=2+
  Filters []DeleteAclsFilter 0+
    ResourceTypeFilter int8 0+
    ResourceNameFilter string 0+ null=0+
    PatternTypeFilter int8 1+ default=3
    PrincipalFilter string 0+ null=0+
    HostFilter string 0+ null=0+
    Operation int8 0+
    PermissionType int8 0+

response DeleteAclsResponse key=31 versions=0-3 flexible=2+
  ThrottleTimeMs int32 0+
  FilterResults []DeleteAclsFilterResult 0+
    ErrorCode int16 0+
    ErrorMessage string 0+ null=0+ default=null
    MatchingAcls []DeleteAclsMatchingAcl 0+
      ErrorCode int16 0+
      ErrorMessage string 0+ null=0+ default=null
      ResourceType int8 0+
      ResourceName string 0+
      PatternType int8 1+ default=3
      Principal string 0+
      Host string 0+
      Operation int8 0+
      PermissionType int8 0+
