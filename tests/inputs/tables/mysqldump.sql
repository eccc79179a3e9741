-- MySQL dump 10.13  Distrib 8.4.2, for Linux (x86_64)
--
-- Host: localhost    Database: forum
-- ------------------------------------------------------
/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;
/*!50503 SET NAMES utf8mb4 */;

--
-- Table structure for table `posts`
--

DROP TABLE IF EXISTS `posts`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
CREATE TABLE `posts` (
  `id` bigint unsigned NOT NULL AUTO_INCREMENT,
  `user_id` bigint unsigned NOT NULL COMMENT 'who wrote it, (if known)',
  `state` enum('draft','shown','hidden') CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL DEFAULT 'draft',
  `key` varchar(191) DEFAULT NULL,
  `body` mediumtext,
  `score` decimal(10,2) NOT NULL DEFAULT '0.00',
  `created_at` timestamp(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6),
  PRIMARY KEY (`id`) USING BTREE,
  UNIQUE KEY `posts_key` (`key`(100)),
  KEY `posts_by_user` (`user_id`,`created_at` DESC),
  FULLTEXT KEY `posts_text` (`body`),
  CONSTRAINT `posts_ibfk_1` FOREIGN KEY (`user_id`) REFERENCES `users` (`id`) ON DELETE CASCADE,
  CONSTRAINT `posts_chk_1` CHECK ((`score` >= 0))
) ENGINE=InnoDB AUTO_INCREMENT=3 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;

LOCK TABLES `posts` WRITE;
/*!40000 ALTER TABLE `posts` DISABLE KEYS */;
INSERT INTO `posts` VALUES (1,1,'shown','a','It\'s here; -- really',0.00,'2026-01-01 00:00:00.000000'),(2,1,'draft',NULL,'C:\\',1.50,'2026-01-02 00:00:00.000000');
UNLOCK TABLES;

DROP TABLE IF EXISTS `users`;
CREATE TABLE `users` (
  `id` bigint unsigned NOT NULL,
  `is_admin` tinyint(1) NOT NULL DEFAULT '0',
  PRIMARY KEY (`id`)
) ENGINE=InnoDB;
DELIMITER ;;
/*!50003 CREATE*/ /*!50003 TRIGGER `touch` BEFORE INSERT ON `users` FOR EACH ROW SET NEW.is_admin = 0 */;;
CREATE DEFINER=`root`@`localhost` PROCEDURE `prune`()
BEGIN
  UPDATE posts SET state = 'hidden' WHERE score < 0;
  IF ROW_COUNT() > 0 THEN DELETE FROM posts WHERE state = 'hidden'; END IF;
  DELETE FROM users WHERE id = 0;
END ;;
DELIMITER ;
-- Dump completed on 2026-12-30 10:00:00
