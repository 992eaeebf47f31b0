-- Group metadata for MySQL Router. Run once on the primary, while all members are online.
-- Skip this for a group created by MySQL Shell, which writes the metadata itself.
CREATE DATABASE mysql_innodb_cluster_metadata;
USE mysql_innodb_cluster_metadata;

CREATE VIEW schema_version AS SELECT 2 AS major, 0 AS minor, 0 AS patch;

CREATE TABLE v2_gr_clusters (
  cluster_id CHAR(36) PRIMARY KEY,
  cluster_name VARCHAR(63) NOT NULL DEFAULT 'zmqchat',
  cluster_type CHAR(2) NOT NULL DEFAULT 'gr',
  primary_mode CHAR(2) NOT NULL DEFAULT 'pm',
  group_name CHAR(36) NOT NULL,
  attributes JSON,
  options JSON,
  router_options JSON
);
CREATE VIEW v2_clusters AS SELECT * FROM v2_gr_clusters;

CREATE TABLE v2_instances (
  instance_id INT AUTO_INCREMENT PRIMARY KEY,
  cluster_id CHAR(36) NOT NULL,
  mysql_server_uuid CHAR(36) NOT NULL,
  address VARCHAR(265) NOT NULL,
  endpoint VARCHAR(265) AS (address),
  xendpoint VARCHAR(265),
  label VARCHAR(265) AS (address),
  attributes JSON
);
CREATE VIEW v2_this_instance AS
  SELECT instance_id, cluster_id, cluster_name, cluster_type
  FROM v2_instances JOIN v2_gr_clusters USING (cluster_id)
  WHERE mysql_server_uuid = (
    SELECT variable_value FROM performance_schema.global_variables
    WHERE variable_name = 'server_uuid'
  );

CREATE TABLE routers (
  router_id INT AUTO_INCREMENT PRIMARY KEY,
  cluster_id CHAR(36),
  router_name VARCHAR(265) NOT NULL,
  product_name VARCHAR(128) NOT NULL,
  address VARCHAR(256) NOT NULL,
  version VARCHAR(12),
  last_check_in TIMESTAMP NULL,
  attributes JSON,
  options JSON
);
CREATE VIEW v2_routers AS SELECT * FROM routers;

INSERT INTO v2_gr_clusters (cluster_id, group_name)
  SELECT @@group_replication_group_name, @@group_replication_group_name;
INSERT INTO v2_instances (cluster_id, mysql_server_uuid, address, attributes)
  SELECT @@group_replication_group_name, member_id, CONCAT(member_host, ':', member_port), '{}'
  FROM performance_schema.replication_group_members;

CREATE USER router IDENTIFIED BY 'another password' REQUIRE SSL;
GRANT SELECT, INSERT, UPDATE, DELETE ON mysql_innodb_cluster_metadata.* TO router;
GRANT SELECT ON performance_schema.replication_group_members TO router;
GRANT SELECT ON performance_schema.replication_group_member_stats TO router;
GRANT SELECT ON performance_schema.global_variables TO router;
